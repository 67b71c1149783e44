// The list of edit proxies: create, download, delete, retry, and the relink report.

import "./proxies.css";
import { lazy, Suspense, useState } from "react";
import { deleteProxy, proxyUrl } from "./api";
import type { Preset, EditProxy, ProxyStatus } from "../../api/types";
import { ProgressBar } from "../../ui/ProgressBar";
import { Chip, type Tone } from "../../ui/StateChip";
import { bytes, percent } from "../../lib/format";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { codecNote, presetName, PROXIES } from "./strings";
import { SHELL } from "../../app/strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon, type IconName } from "../../ui/Icon";
import type { EditProxies } from "./useEditProxies";

const Report = lazy(() => import("./RelinkReport"));

const STATUS_STYLES: Record<ProxyStatus, [Tone, IconName]> = {
  queued: ["idle", "clock"],
  rendering: ["busy", "progress"],
  ready: ["good", "check"],
  failed: ["bad", "alert"],
};

export default function Proxies(props: EditProxies) {
  const { can, proxies, presets, usual, isLoaded, error, isCreating, create } = props;
  return (
    <section className="proxies" aria-labelledby="proxies-title">
      <div className="proxies-head">
        <h2 id="proxies-title">
          {PROXIES.title} {proxies.length > 0 && <span className="hint numeric">{proxies.length}</span>}
        </h2>
        {presets.length > 0 && (
          <ActionMenu
            label={PROXIES.create}
            text={PROXIES.create}
            icon="plus"
            disabled={isCreating}
            down
            items={presets.map((preset) => ({
              key: preset.name,
              name: presetName(preset.name),
              note: describe(preset, preset.name === usual),
              run: () => void create(preset.name),
            }))}
          />
        )}
      </div>
      {error ? (
        <p className="bad" role="alert">
          {PROXIES.loadFailed} {error.message}
        </p>
      ) : proxies.length === 0 ? (
        <p className="hint">
          {PROXIES.hint} {isLoaded && PROXIES.none}
        </p>
      ) : (
        <ul>
          {proxies.map((proxy) => (
            <ProxyRow
              key={proxy.id}
              proxy={proxy}
              can={can}
              isReplaced={proxies.some(({ preset, outdated }) => preset === proxy.preset && !outdated)}
              onRetry={() => create(proxy.preset)}
            />
          ))}
        </ul>
      )}
    </section>
  );
}

/** The note below a preset in the menu. */
function describe(preset: Preset, isUsual: boolean): string {
  const { codec, lines, burn_in, lut, look, synced_sound } = preset;
  // A node that isn't upgraded yet doesn't send overlays.
  const { text = {}, mask, logo, slate, subtitles } = preset.overlays ?? {};
  return [
    isUsual && PROXIES.ofProject,
    codecNote(preset.name, codec),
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
  /** Whether there is a current proxy with the same preset. Updating keeps the outdated one. */
  isReplaced: boolean;
  onRetry: () => Promise<boolean>;
}

function ProxyRow({ proxy, can, isReplaced, onRetry }: ProxyRowProps) {
  const [reportOpen, setReportOpen] = useState(false);
  const { id, status, resolution, error } = proxy;
  const preset = presetName(proxy.preset);
  const [tone, icon] = STATUS_STYLES[status];
  const remove = () =>
    deleteWithUndo({
      ids: [id],
      send: deleteProxy,
      text: PROXIES.deleted(preset),
      undo: SHELL.undo,
      failed: PROXIES.deleteFailed,
    });
  // The new proxy replaces the failed one.
  const retry = async () => {
    if (await onRetry()) await deleteProxy(id).catch(() => undefined);
  };
  const facts = [
    codecNote(proxy.preset, proxy.codec),
    resolution && `${resolution.width} × ${resolution.height}`,
    PROXIES.burnIn(proxy.burn_in),
    proxy.slate && PROXIES.slate,
  ];
  return (
    <li className="proxy" data-status={status}>
      <div className="proxy-name">
        <span>{preset}</span>
        <span className="hint numeric">{facts.filter(Boolean).join(" · ")}</span>
        {error && <span className="bad">{error.message}</span>}
        {proxy.warnings?.map((warning) => (
          <span key={warning} className="warn">
            {warning}
          </span>
        ))}
        {proxy.outdated && (
          <span className="warn">
            {PROXIES.outdated}{" "}
            {can.edit && !isReplaced && (
              <button className="link" type="button" onClick={() => void onRetry()}>
                {PROXIES.update}
              </button>
            )}
          </span>
        )}
        {status === "rendering" && (
          <ProgressBar permille={proxy.progress_permille} label={PROXIES.progress(preset)} />
        )}
      </div>
      <Chip tone={tone} icon={icon}>
        {PROXIES.states[status]}
        {status === "rendering" && <span className="numeric"> {percent(proxy.progress_permille)}</span>}
      </Chip>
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
            {can.download && (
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
