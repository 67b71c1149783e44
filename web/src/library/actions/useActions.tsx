// The actions on one or more videos, for the selection bar and the context menu.

import { lazy, Suspense, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useMe } from "../../access/api";
import { EXPORT_FORMATS, type DownloadList, type ExportFormat, type Video } from "../../api/types";
import { useBulkProxies } from "../../editing/edit-proxies/useBulkProxies";
import { OUTPUT } from "../../editing/formats/strings";
import { PULL } from "../../editing/pulls/strings";
import VideoPullDialog from "../../editing/pulls/VideoPullDialog";
import { FORMATS } from "../../editing/timeline-export/strings";
import { messageOf } from "../../lib/errors";
import { bytes, plural } from "../../lib/format";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { stackSelected } from "../../review/versions/stack";
import { STORAGE } from "../../storage/strings";
import { useOriginalActions } from "../../storage/useOriginalActions";
import type { IconName } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { TypeAhead } from "../../ui/dialogs/TypeAhead";
import { downloadArchive, listOriginals, originalUrl } from "../api";
import { archiveName, canDownloadFolder, downloadEach, downloadInto } from "../downloads/downloads";
import { FIELDS } from "../fields/strings";
import { FOLDERS } from "../folders/strings";
import { managed } from "../move/moveVideos";
import { useMove } from "../move/useMove";
import { filesOf, hasOriginal, isFootage } from "../parts";
import { isArchived } from "../search/filter";
import { SELECTION } from "../selection/strings";
import { usePermissions } from "../../access/permissions";
import { exportSubclips, isExportable, retryFailedJobs } from "./bulk";
import { addToStringout } from "../../editing/stringouts/add";
import { inPlayOrder } from "../playOrder";
import { MARKS } from "../../playback/strings";
import { hasLook, hasMp4, mp4Url } from "../downloads/mp4";
import { rate, STARS } from "../rating/rate";
import { RATING } from "../rating/strings";
import { LIBRARY } from "../strings";

const LabelDialog = lazy(() => import("../tags/LabelDialog"));

const BulkFieldsDialog = lazy(() => import("../fields/BulkFieldsDialog"));

const MoveToFolder = lazy(() => import("../folders/MoveToFolder"));

interface Choice {
  key: string;
  group?: string;
  name: string;
  note?: string;
  shortcut?: string;
  run: () => void;
}

export interface Action {
  key: string;
  name: string;
  /** For screen readers, if it says more than `name`. */
  label?: string;
  icon: IconName;
  /** The main action of a selection, which the bar highlights. */
  isPrimary?: boolean;
  /** Either this or `items`. */
  run?: () => void;
  items?: readonly Choice[];
}

const only = <T,>(condition: boolean, ...items: T[]) => (condition ? items : []);

/** Lists only the actions that apply to the videos and that the user's role allows. The caller renders `dialogs`. */
export function useActions(videos: readonly Video[], onDelete: (ids: readonly string[]) => void) {
  const [busy, setBusy] = useState<"download" | "export" | "retry" | null>(null);
  const [downloaded, setDownloaded] = useState(0);
  const [dialog, setDialog] = useState<"labels" | "fields" | "folder" | "share" | "pull" | null>(null);
  const client = useQueryClient();
  const me = useMe().data;
  const homes = videos.map(({ project }) => project);
  const allowed = usePermissions(homes);
  const projects = managed(me);
  const { move, moveDialog } = useMove();
  const originals = videos.filter(hasOriginal);
  const originalFiles = originals.flatMap(filesOf);
  const footage = videos.filter(isFootage);
  const proxies = useBulkProxies(homes, async () => footage);
  const media = videos.filter(({ kind }) => kind !== "document");
  const remuxable = allowed.download ? videos.filter(hasMp4) : [];
  const hasOriginals = allowed.originals && originals.length > 0;
  const exportable = videos.filter(isExportable);
  const retryable = videos.filter(({ status, error }) => status === "failed" && error?.retryable);
  const name = plural(videos.length, videos[0]?.filename ?? "", SELECTION.videos(videos.length));
  const storage = useOriginalActions({
    selection: { videos: originals.filter((video) => !video.waiting_to_sync).map(({ id }) => id) },
    name,
    role: allowed.edit && originals.length > 0 ? (allowed.move ? "manager" : "editor") : null,
    hasArchived: originals.some(isArchived),
    omitsVersions: originals.some(({ versions }) => versions > 1),
  });

  const run = async (action: NonNullable<typeof busy>, work: () => Promise<string | null>) => {
    setBusy(action);
    try {
      const message = await work();
      if (message) notify(message);
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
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

  const downloadOriginals = (work: () => Promise<string | null>) => {
    const cold = originals.filter(({ archive }) => archive?.is_cold).length;
    if (cold > 0) notify(STORAGE.coldOriginals(cold), { tone: "bad" });
    else void run("download", work);
  };
  const downloadZip = () =>
    downloadOriginals(async () => {
      const ids = originals.map(({ id }) => id);
      const {
        files,
        parts = 0,
        size_bytes,
        missing,
      } = await downloadArchive(ids, "originals", archiveName(originals));
      const started = SELECTION.archiveDownloading(files + parts, bytes(size_bytes));
      return missing.length > 0 ? `${started} ${SELECTION.archiveLeftOut(missing.length)}` : started;
    });
  const downloadFiles = () =>
    downloadOriginals(async () => {
      await downloadEach(originalFiles.map(({ id }) => ({ url: originalUrl(id), name: "" })));
      return SELECTION.downloading(originalFiles.length);
    });
  const downloadMp4 = () =>
    run("download", async () => {
      await downloadEach(remuxable.map(({ id }) => ({ url: mp4Url(id), name: "" })));
      const lacking = remuxable.filter(hasLook).length;
      if (lacking > 0) notify(OUTPUT.lackLut(lacking), { tone: "warn" });
      return SELECTION.downloading(remuxable.length);
    });
  const downloadFolder = () =>
    downloadOriginals(async () => {
      let listed: DownloadList = { files: [], empty_folders: [], missing: [] };
      const list = async () => {
        listed = await listOriginals(originals.map(({ id }) => id));
        return listed.files;
      };
      // The list has each frame of an image sequence, and the label counts originals.
      const show = (done: number) =>
        setDownloaded(Math.floor((done * originalFiles.length) / listed.files.length));
      const written = await downloadInto(list, show);
      const lacking = listed.missing.map(({ name, reason }) => `${name}: ${reason}`);
      if (lacking.length > 0) throw new Error(lacking.join(" "));
      return written === null ? null : SELECTION.downloaded(written);
    });

  const actions: Action[] = [
    ...only<Action>(allowed.download && footage.length > 0, {
      key: "proxies",
      name: SELECTION.proxies,
      icon: "proxy",
      isPrimary: true,
      items: proxies.items,
    }),
    ...only<Action>(allowed.originals && footage.length > 0, {
      key: "pull",
      name: PULL.open,
      icon: "pull",
      run: () => setDialog("pull"),
    }),
    ...only<Action>(allowed.share && media.length > 0, {
      key: "share",
      name: SELECTION.share,
      icon: "link",
      run: () => setDialog("share"),
    }),
    ...only<Action>(allowed.edit && videos.some(({ duration_frames }) => duration_frames !== null), {
      key: "stringout",
      name: MARKS.stringout,
      icon: "stringout",
      run: () => addToStringout(client, { videos: inPlayOrder(videos) }, true),
    }),
    ...only<Action>(allowed.edit, {
      key: "rate",
      name: RATING.rate,
      icon: "star",
      items: [...STARS.toReversed(), 0].map((stars) => ({
        key: String(stars),
        name: stars > 0 ? LIBRARY.stars(stars) : RATING.remove,
        shortcut: String(stars),
        run: () => void rate(client, videos, stars),
      })),
    }),
    ...only<Action>(hasOriginals || remuxable.length > 0, {
      key: "download",
      name:
        busy === "download" ? SELECTION.progress(downloaded + 1, originalFiles.length) : SELECTION.download,
      label: SELECTION.download,
      icon: "download",
      items: [
        ...only<Choice>(
          hasOriginals,
          {
            key: "archive",
            name: SELECTION.asArchive,
            note: bytes(originalFiles.reduce((sum, { size_bytes }) => sum + size_bytes, 0)),
            run: downloadZip,
          },
          {
            key: "files",
            name: originalFiles.length > 1 ? SELECTION.asFiles : SELECTION.asFile,
            run: downloadFiles,
          },
        ),
        ...only(hasOriginals && canDownloadFolder(), {
          key: "folder",
          name: SELECTION.asFolder,
          note: SELECTION.asFolderNote,
          run: downloadFolder,
        }),
        ...only(remuxable.length > 0, { key: "mp4", name: "MP4", note: SELECTION.mp4Note, run: downloadMp4 }),
      ],
    }),
    ...only<Action>(allowed.edit && videos.length === 2 && media.length === 2, {
      key: "stack",
      name: SELECTION.stack,
      icon: "film",
      run: () => void stackSelected(client, videos),
    }),
    ...only<Action>(allowed.edit, {
      key: "labels",
      name: SELECTION.tags,
      icon: "tag",
      run: () => setDialog("labels"),
    }),
    ...only<Action>(allowed.edit, {
      key: "fields",
      name: FIELDS.edit,
      icon: "pencil",
      run: () => setDialog("fields"),
    }),
    ...only<Action>(allowed.edit && new Set(homes).size === 1 && videos.every(({ folder_id }) => folder_id), {
      key: "folder",
      name: FOLDERS.moveTo,
      icon: "folder",
      run: () => setDialog("folder"),
    }),
    ...only<Action>(allowed.move && projects.length > 1, {
      key: "move",
      name: SELECTION.project,
      icon: "list",
      items: projects.map((project) => ({
        key: project.id,
        name: project.name,
        run: () => void move(videos, project),
      })),
    }),
    ...only<Action>(exportable.length > 0, {
      key: "export",
      name: SELECTION.export,
      icon: "export",
      items: EXPORT_FORMATS.map((format) => ({
        key: format,
        name: FORMATS[format].name,
        note: FORMATS[format].note,
        run: () => exportAs(format),
      })),
    }),
    ...only<Action>(storage.usesArchives, {
      key: "originals",
      name: STORAGE.kinds.originals,
      icon: "archive",
      items: storage.items,
    }),
    ...only<Action>(allowed.edit && retryable.length > 0, {
      key: "retry",
      name: SELECTION.retry,
      icon: "retry",
      run: retry,
    }),
    ...only<Action>(allowed.edit, {
      key: "delete",
      name: SELECTION.delete,
      icon: "trash",
      run: () => onDelete(videos.map(({ id }) => id)),
    }),
  ];
  const dialogs = (
    <>
      {dialog === "pull" && (
        <VideoPullDialog
          name={plural(
            footage.length,
            footage[0]?.filename.replace(/\.[^.]+$/, "") ?? "",
            SELECTION.videos(footage.length),
          )}
          videos={inPlayOrder(footage)}
          onClose={() => setDialog(null)}
        />
      )}
      {dialog === "share" && (
        <LazyShareDialog
          name={plural(media.length, media[0]?.filename ?? "", SELECTION.videos(media.length))}
          items={media.map(({ id }) => ({ video: id }))}
          onClose={() => setDialog(null)}
        />
      )}
      {dialog === "labels" && (
        <Suspense fallback={<TypeAhead onClose={() => setDialog(null)} />}>
          <LabelDialog videos={videos} onClose={() => setDialog(null)} />
        </Suspense>
      )}
      {dialog === "fields" && (
        <Suspense fallback={<TypeAhead onClose={() => setDialog(null)} />}>
          <BulkFieldsDialog videos={videos} onClose={() => setDialog(null)} />
        </Suspense>
      )}
      {dialog === "folder" && homes[0] && (
        <Suspense fallback={null}>
          <MoveToFolder name={name} project={homes[0]} videos={videos} onClose={() => setDialog(null)} />
        </Suspense>
      )}
      {moveDialog}
      {storage.dialog}
    </>
  );
  return { actions, dialogs, allowed, isBusy: busy !== null || proxies.isBusy };
}
