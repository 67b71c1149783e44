// The list of edit proxies: create, download, delete, retry, and the relink report.

import "./proxies.css";
import { lazy, Suspense, useLayoutEffect, useRef, useState } from "react";
import { deleteProxy, proxyUrl } from "./api";
import type { Preset, EditProxy, OutputFormat, Video } from "../../api/types";
import { ProgressBar } from "../../ui/ProgressBar";
import { bytes, quoteCommands } from "../../lib/format";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { TimeLeft } from "../../render/estimates/TimeLeft";
import { OtherTracks } from "../audio-sync/OtherTracks";
import { useFormats } from "../formats/api";
import { otherWarnings } from "../formats/choice";
import { FormatNote } from "../formats/FormatNote";
import { Outdated } from "../formats/Outdated";
import { StatusChip } from "../formats/StatusChip";
import { OUTPUT } from "../formats/strings";
import { codecNote, displayName, isMaster, mastersOf } from "./presets";
import { PROXIES } from "./strings";
import { SHELL } from "../../app/strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon } from "../../ui/Icon";
import { useEditProxies, type EditProxies } from "./useEditProxies";

const Report = lazy(() => import("./RelinkReport"));

export default function Proxies({ video }: { video: Video }) {
  const { can, proxies, presets, usual, isLoaded, error, isCreating, create } = useEditProxies(video);
  const formats = useFormats(video.id, null, presets.length > 0).data;
  const masters = proxies.filter(isMaster);
  const others = proxies.filter((proxy) => !isMaster(proxy));

  // On first use, the popover opens before this code has loaded.
  const section = useRef<HTMLDivElement>(null);
  useLayoutEffect(
    () => section.current?.querySelector<HTMLElement>("a, button")?.focus({ preventScroll: true }),
    [],
  );

  const menu = (label: string, offered: readonly Preset[]) =>
    offered.length > 0 && (
      <ActionMenu
        label={label}
        text={label}
        icon="plus"
        disabled={isCreating}
        down
        items={offered.map((preset) => {
          const { format = null, unavailable } =
            formats?.proxies.find((each) => each.preset === preset.name) ?? {};
          return {
            key: preset.name,
            name: displayName(preset.name, preset),
            note: describe(preset, format, preset.name === usual),
            warning: quoteCommands(unavailable ?? format?.warning ?? ""),
            run: () => void create(preset.name),
          };
        })}
      />
    );
  const row = (proxy: EditProxy) => (
    <ProxyRow key={proxy.id} proxy={proxy} can={can} onRetry={() => create(proxy.preset)} />
  );
  return (
    <div ref={section} className="proxies">
      <div className="proxies-head">
        <h2>
          {PROXIES.title} {others.length > 0 && <span className="hint numeric">{others.length}</span>}
        </h2>
        {menu(
          PROXIES.create,
          presets.filter((preset) => !isMaster(preset) || preset.name === usual),
        )}
        {menu(PROXIES.createMaster, mastersOf(presets))}
      </div>
      {formats?.original && <p className="hint">{OUTPUT.source(formats.original)}</p>}
      {error ? (
        <p className="bad" role="alert">
          {PROXIES.loadFailed} {error.message}
        </p>
      ) : others.length === 0 ? (
        <p className="hint">
          {PROXIES.hint} {isLoaded && PROXIES.none}
        </p>
      ) : (
        <ul>{others.map(row)}</ul>
      )}
      {masters.length > 0 && (
        <>
          <h3 className="proxies-masters">
            {PROXIES.masters} <span className="hint numeric">{masters.length}</span>
          </h3>
          <ul>{masters.map(row)}</ul>
        </>
      )}
      <OtherTracks video={video.id} />
    </div>
  );
}

/** The note below a preset in the menu. */
function describe(preset: Preset, format: OutputFormat | null, isUsual: boolean): string {
  const { lines, burn_in, lut, look, synced_sound } = preset;
  const { text = {}, mask, logo, slate, subtitles } = preset.overlays;
  return [
    isUsual && PROXIES.ofProject,
    format?.name ?? codecNote(preset.name, preset),
    PROXIES.lines(lines),
    PROXIES.burnIn(burn_in),
    Object.values(text).some(Boolean) && PROXIES.text,
    subtitles && PROXIES.subtitles,
    mask && PROXIES.mask,
    logo && PROXIES.logo,
    slate && PROXIES.slate,
    look && PROXIES.videoLut,
    synced_sound && PROXIES.syncedAudio,
    lut === null ? "" : PROXIES.lut,
  ]
    .filter(Boolean)
    .join(", ");
}

interface ProxyRowProps {
  proxy: EditProxy;
  can: EditProxies["can"];
  /** Renders it again. Resolves to the new proxy, if the node accepted the request. */
  onRetry: () => Promise<EditProxy | null>;
}

function ProxyRow({ proxy, can, onRetry }: ProxyRowProps) {
  const [reportOpen, setReportOpen] = useState(false);
  const { id, status, resolution, error } = proxy;
  const preset = displayName(proxy.preset, proxy);
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteProxy,
      text: PROXIES.deleted(preset),
      undo: SHELL.undo,
      failed: PROXIES.deleteFailed,
    });
  // If the preset has changed, the node creates another proxy, which replaces a failed one.
  const retry = async () => {
    const requested = await onRetry();
    if (requested && requested.id !== id && status === "failed") await deleteProxy(id).catch(() => undefined);
  };
  const facts = [
    !proxy.format && codecNote(proxy.preset, proxy),
    resolution && `${resolution.width} × ${resolution.height}`,
    PROXIES.burnIn(proxy.burn_in),
    proxy.slate && PROXIES.slate,
    proxy.grade && "CDL",
    proxy.lut_name,
  ];
  return (
    <li className="proxy" data-status={status}>
      <div className="proxy-name">
        <span>{preset}</span>
        <span className="hint numeric">{facts.filter(Boolean).join(" · ")}</span>
        <FormatNote format={proxy.format} />
        {error && <span className="bad">{error.message}</span>}
        {otherWarnings(proxy.warnings, proxy.format).map((warning) => (
          <span key={warning} className="warn">
            {warning}
          </span>
        ))}
        <Outdated file={proxy} onUpdate={can.edit ? () => void retry() : null} />
        {(status === "queued" || status === "rendering") && (
          <TimeLeft video={proxy.video_id} kind="proxies" id={id} />
        )}
        {status === "rendering" && (
          <ProgressBar permille={proxy.progress_permille} label={PROXIES.progress(preset)} />
        )}
      </div>
      <StatusChip file={proxy} names={PROXIES.states} />
      <div className="proxy-actions">
        {status === "ready" && (
          <>
            {/* NLEs don't relink to review files. */}
            {proxy.codec !== "h264" && (
              <button
                className="button button-small button-quiet"
                type="button"
                aria-label={PROXIES.reportLabel(preset)}
                onClick={() => setReportOpen(true)}
              >
                {PROXIES.report}
              </button>
            )}
            {proxy.needs_original_permission && !can.originals ? (
              <span className="hint">{OUTPUT.needsOriginals}</span>
            ) : (
              can.download && (
                <a
                  className="button button-small"
                  href={proxyUrl(id)}
                  download
                  title={proxy.filename}
                  aria-label={PROXIES.downloadLabel(preset, bytes(proxy.size_bytes ?? 0))}
                >
                  <Icon name="download" />
                  {bytes(proxy.size_bytes ?? 0)}
                </a>
              )
            )}
          </>
        )}
        {can.edit && status === "failed" && (
          <button
            className="button button-small"
            type="button"
            aria-label={PROXIES.retryLabel(preset)}
            onClick={() => void retry()}
          >
            <Icon name="retry" />
            {PROXIES.retry}
          </button>
        )}
        {can.edit && (
          <button
            className="icon-button"
            type="button"
            aria-label={PROXIES.delete(preset)}
            title={PROXIES.delete(preset)}
            onClick={remove}
          >
            <Icon name="trash" />
          </button>
        )}
      </div>
      {reportOpen && (
        <Suspense fallback={null}>
          <Report id={id} name={proxy.filename} onClose={() => setReportOpen(false)} />
        </Suspense>
      )}
    </li>
  );
}
