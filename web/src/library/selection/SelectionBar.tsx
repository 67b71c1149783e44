// The toolbar for the selected videos.

import "../../ui/styles/menu.css";
import { lazy, Suspense, useEffect, useLayoutEffect, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { EXPORT_FORMATS, type ExportFormat, type Video } from "../../api/types";
import { downloadArchive, originalUrl } from "../api";
import { bytes, plural } from "../../lib/format";
import { useShown } from "../../app/shown";
import { keysEverywhere } from "../../lib/singleKeys";
import { notify } from "../../ui/notify";
import { usePresetsFor } from "../../editing/edit-proxies/usePresetsFor";
import { codecNote, presetName } from "../../editing/edit-proxies/strings";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { FORMATS } from "../../editing/timeline-export/strings";
import { SELECTION } from "./strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { Icon } from "../../ui/Icon";
import { stackSelected } from "../../review/versions/stack";
import { exportSubclips, isExportable, retryFailedJobs } from "./bulk";
import {
  archiveName,
  canDownloadFolder,
  downloadEach,
  downloadInto,
  originalsOf,
  pathsOf,
} from "../downloads/downloads";
import { createProxies } from "../../editing/edit-proxies/bulk";
import { managed } from "../move/moveVideos";
import { useMove } from "../move/useMove";
import { filesOf, hasOriginal } from "../parts";

const loadLabels = () => import("../tags/LabelDialog");
const LabelDialog = lazy(loadLabels);

interface SelectionBarProps {
  videos: readonly Video[];
  total: number;
  onAll: () => Promise<void>;
  onClear: () => void;
  onDelete: (videos: readonly Video[]) => void;
}

export default function SelectionBar({ videos, total, onAll, onClear, onDelete }: SelectionBarProps) {
  const [busy, setBusy] = useState<"all" | "download" | "proxies" | "export" | "retry" | null>(null);
  const [downloaded, setDownloaded] = useState(0);
  const client = useQueryClient();
  const projects = managed(useMe().data);
  const { move, moveDialog } = useMove();
  const { presets } = usePresetsFor(videos.map(({ project }) => project));
  const originals = videos.filter(hasOriginal);
  const originalFiles = originals.flatMap(filesOf);
  const analysed = videos.filter(({ duration_frames, is_still }) => duration_frames !== null && !is_still);
  const [labelsOpen, setLabelsOpen] = useState(false);
  const [isSharing, setSharing] = useState(false);
  const exportable = videos.filter(isExportable);
  const retryable = videos.filter(({ status, error }) => status === "failed" && error?.retryable);

  // Preloaded, so that text typed right after T goes into the dialog.
  useEffect(() => void loadLabels().catch(() => undefined), []);

  // Works with any focus, unless another component handled the key.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const field = (event.target as HTMLElement).closest("input:not([type=checkbox]), dialog");
      if (event.key === "Escape" && !event.defaultPrevented && !field) onClear();
      const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey && keysEverywhere();
      if (event.key === "t" && isPlain && !field) {
        event.preventDefault();
        setLabelsOpen(true);
      }
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [onClear]);

  const run = async (action: NonNullable<typeof busy>, work: () => Promise<string | null>) => {
    setBusy(action);
    try {
      const message = await work();
      if (message) notify(message);
    } catch (error) {
      notify(error instanceof Error ? error.message : String(error), { tone: "bad" });
    }
    setBusy(null);
  };
  const exportAs = (format: ExportFormat) =>
    run("export", async () => {
      if (exportable.length === 0) return SELECTION.exportNone;
      const remarks = await exportSubclips(exportable, format);
      return `${SELECTION.exported(exportable.length)} ${remarks}`.trim();
    });
  const retry = () =>
    run("retry", async () => {
      const started = await retryFailedJobs(retryable);
      return started === 0 ? SELECTION.retryNone : SELECTION.retried(started);
    });

  const downloadZip = () =>
    run("download", async () => {
      const ids = originals.map(({ id }) => id);
      const {
        files,
        parts = 0,
        size_bytes,
        unavailable,
      } = await downloadArchive(ids, "originals", archiveName(originals));
      const started = SELECTION.archiveDownloading(files + parts, bytes(size_bytes));
      return unavailable.length > 0 ? `${started} ${SELECTION.archiveLeftOut(unavailable.length)}` : started;
    });
  const downloadFiles = () =>
    run("download", async () => {
      const names = pathsOf(originalFiles.map((video) => ({ ...video, cards: [] })));
      await downloadEach(
        originalFiles.map(({ id }, index) => ({ url: originalUrl(id), name: names[index] ?? id })),
      );
      return SELECTION.downloading(originalFiles.length);
    });
  const downloadFolder = () =>
    run("download", async () => {
      const written = await downloadInto(() => originalsOf(originals), setDownloaded);
      return written === null ? null : SELECTION.downloaded(written);
    });
  const makeProxies = (preset: string) =>
    run("proxies", async () => {
      const { requested, problem } = await createProxies(analysed, preset);
      return [requested > 0 && SELECTION.proxiesRequested(requested, presetName(preset)), problem]
        .filter(Boolean)
        .join(" ");
    });
  useShown("selection");
  const saveProxies = () =>
    run("proxies", async () => {
      const ids = analysed.map(({ id }) => id);
      const name = SELECTION.proxiesArchive(archiveName(analysed));
      return SELECTION.proxiesDownloading((await downloadArchive(ids, "proxies", name)).files);
    });

  return (
    <div className="selection" role="toolbar" aria-label={SELECTION.label}>
      <span className="selection-count numeric" role="status">
        {SELECTION.selected(videos.length)}
      </span>
      {videos.length < total && (
        <button
          className="button button-small button-quiet"
          type="button"
          disabled={busy !== null}
          onClick={() =>
            void run("all", async () => {
              await onAll();
              return null;
            })
          }
        >
          {busy === "all" ? SELECTION.loading : SELECTION.selectAll(total)}
        </button>
      )}
      <span className="selection-space" />
      {originals.length > 0 && (
        <ActionMenu
          label={SELECTION.download}
          text={
            busy === "download"
              ? SELECTION.progress(downloaded + 1, originalFiles.length)
              : SELECTION.download
          }
          icon="download"
          disabled={busy !== null}
          items={[
            {
              key: "archive",
              name: SELECTION.asArchive,
              note: bytes(originalFiles.reduce((sum, { size_bytes }) => sum + size_bytes, 0)),
              run: () => void downloadZip(),
            },
            { key: "files", name: SELECTION.asFiles, run: () => void downloadFiles() },
            ...(canDownloadFolder()
              ? [
                  {
                    key: "folder",
                    name: SELECTION.asFolder,
                    note: SELECTION.asFolderNote,
                    run: () => void downloadFolder(),
                  },
                ]
              : []),
          ]}
        />
      )}
      {analysed.length > 0 && (
        <ActionMenu
          label={SELECTION.proxies}
          text={SELECTION.proxies}
          icon="film"
          disabled={busy !== null}
          items={[
            ...presets.map(({ name, codec }) => ({
              key: name,
              name: SELECTION.createProxies(presetName(name)),
              note: codecNote(name, codec),
              run: () => void makeProxies(name),
            })),
            { key: "", name: SELECTION.downloadProxies, run: () => void saveProxies() },
          ]}
        />
      )}
      <button className="button button-small" type="button" onClick={() => setSharing(true)}>
        <Icon name="link" />
        {SELECTION.share}
      </button>
      {videos.length === 2 && (
        <button
          className="button button-small"
          type="button"
          disabled={busy !== null}
          onClick={() => void stackSelected(client, videos)}
        >
          <Icon name="film" />
          {SELECTION.stack}
        </button>
      )}
      {isSharing && (
        <LazyShareDialog
          name={plural(videos.length, videos[0]?.filename ?? "", SELECTION.videos(videos.length))}
          items={videos.map(({ id }) => ({ video: id }))}
          onClose={() => setSharing(false)}
        />
      )}
      <button className="button button-small" type="button" onClick={() => setLabelsOpen(true)}>
        <Icon name="tag" />
        {SELECTION.tags}
      </button>
      {labelsOpen && (
        <Suspense fallback={null}>
          <LabelDialog videos={videos} onClose={() => setLabelsOpen(false)} />
        </Suspense>
      )}
      {projects.length > 1 && (
        <ActionMenu
          label={SELECTION.moveLabel}
          text={SELECTION.project}
          icon="list"
          disabled={busy !== null}
          items={projects.map((project) => ({
            key: project.id,
            name: project.name,
            run: () => void move(videos, project),
          }))}
        />
      )}
      {moveDialog}
      {exportable.length > 0 && (
        <ActionMenu
          label={SELECTION.exportLabel}
          text={SELECTION.export}
          icon="export"
          disabled={busy !== null}
          items={EXPORT_FORMATS.map((format) => ({
            key: format,
            name: FORMATS[format].name,
            note: FORMATS[format].note,
            run: () => void exportAs(format),
          }))}
        />
      )}
      {retryable.length > 0 && (
        <button
          className="button button-small"
          type="button"
          disabled={busy !== null}
          onClick={() => void retry()}
        >
          <Icon name="retry" />
          {SELECTION.retry}
        </button>
      )}
      <button className="button button-small" type="button" onClick={() => onDelete(videos)}>
        <Icon name="trash" />
        {SELECTION.delete}
      </button>
      <button className="icon-button" type="button" aria-label={SELECTION.clear} onClick={onClear}>
        <Icon name="cancel" />
      </button>
    </div>
  );
}
