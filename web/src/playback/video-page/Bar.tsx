// The part of the top bar that belongs to a video: name, status, other videos, links, downloads and actions.

import { lazy, Suspense, useState, type RefObject } from "react";
import { deleteVideo } from "../../api/client";
import { useMe } from "../../access/api";
import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { useRenderVideo } from "../../render/queries";
import { VideoChip } from "../../ui/StateChip";
import { PageBar } from "../../app/pageBar";
import { navigate } from "../../lib/router";
import { notify } from "../../ui/notify";
import { deleteWithUndo } from "../../lib/undoableDelete";
import type { Editor } from "./useEditor";
import { useCommands } from "../../app/command-palette/commands";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { LIBRARY } from "../../library/strings";
import { SHELL } from "../../app/strings";
import { LINKS, RENDER_AGAIN, VIDEO } from "./strings";
import { ActionMenu } from "../../ui/ActionMenu";
import { VersionMenu } from "../../review/versions/VersionMenu";
import { copyLink } from "./copyLink";
import { Download } from "../../library/downloads/Download";
import { hasOriginal } from "../../library/parts";
import { Name } from "./Name";
import { Neighbours } from "./Neighbours";

const LabelDialog = lazy(() => import("../../library/tags/LabelDialog"));

interface BarProps {
  video: Video;
  editor: Editor;
  heading: RefObject<HTMLHeadingElement | null>;
}

export function Bar({ video, editor, heading }: BarProps) {
  const [renaming, setRenaming] = useState(false);
  const [labelsOpen, setLabelsOpen] = useState(false);
  return (
    <PageBar>
      <Name video={video} heading={heading} editing={renaming} onEdit={setRenaming} />
      <VideoChip video={video} />
      {video.versions > 1 && <VersionMenu video={video} onCompare={editor.compare} />}
      <span className="page-bar-space" />
      <Neighbours video={video.id} />
      <Share video={video} editor={editor} />
      {hasOriginal(video) && <Download video={video} />}
      <Actions video={video} onRename={() => setRenaming(true)} onLabels={() => setLabelsOpen(true)} />
      {labelsOpen && (
        <Suspense fallback={null}>
          <LabelDialog videos={[video]} onClose={() => setLabelsOpen(false)} />
        </Suspense>
      )}
    </PageBar>
  );
}

function Share({ video: { id: video, filename, project }, editor }: { video: Video; editor: Editor }) {
  const [isSharing, setSharing] = useState(false);
  const { marks, playhead } = editor;
  const range = marks.in !== null && marks.out !== null ? { in: marks.in, out: marks.out } : null;
  const link = (key: "frame" | "range" | "video", run: () => Promise<void>) => ({
    key,
    name: LINKS[key],
    run: () => void run(),
  });
  const mayShare = useHasLevel(project, "editor");
  useCommands(mayShare ? [{ name: LINKS.guests, run: () => setSharing(true) }] : []);
  return (
    <>
      <ActionMenu
        label={LINKS.share}
        text={LINKS.share}
        icon="link"
        down
        items={[
          ...(mayShare
            ? [{ key: "guests", name: LINKS.guests, note: LINKS.guestsNote, run: () => setSharing(true) }]
            : []),
          ...(editor.isStill
            ? []
            : [link("frame", () => copyLink(video, { kind: "frame", frame: playhead.frame() }))]),
          ...(range ? [link("range", () => copyLink(video, { kind: "range", ...range }))] : []),
          link("video", () => copyLink(video, null)),
        ]}
      />
      {isSharing && <LazyShareDialog name={filename} items={[{ video }]} onClose={() => setSharing(false)} />}
    </>
  );
}

interface ActionsProps {
  video: Video;
  onRename: () => void;
  onLabels: () => void;
}

function Actions({ video, onRename, onLabels }: ActionsProps) {
  const render = useRenderVideo();
  const renderAgain = (missing: boolean) =>
    render.mutate(
      { id: video.id, missing },
      {
        onSuccess: (started) => notify(RENDER_AGAIN.started(started)),
        onError: (error: Error) => notify(error.message, { tone: "bad" }),
      },
    );
  const renderLazy = () =>
    render.mutate(
      { id: video.id, all_renditions: true },
      {
        onSuccess: ({ renditions }) =>
          notify(renditions ? RENDER_AGAIN.lazyStarted : RENDER_AGAIN.lazyAlready),
        onError: (error: Error) => notify(error.message, { tone: "bad" }),
      },
    );
  const remove = () => {
    deleteWithUndo({
      ids: [video.id],
      send: deleteVideo,
      text: LIBRARY.deleted(1, video.filename),
      undo: SHELL.undo,
      failed: LIBRARY.deleteFailed(1, video.filename),
      onUndo: () => navigate(`/videos/${video.id}`),
    });
    navigate("/");
  };
  const mayEdit = useHasLevel(video.project, "editor");
  const me = useMe().data;
  const canRepair = me?.is_admin || me?.has_people === false;
  const { missing, missingNote, all, allNote, lazyNote } = RENDER_AGAIN;
  return (
    <ActionMenu
      label={VIDEO.more}
      text=""
      icon="dots"
      down
      items={[
        ...(mayEdit
          ? [
              { key: "rename", name: VIDEO.rename, run: onRename },
              { key: "labels", name: VIDEO.labels, run: onLabels },
            ]
          : []),
        { key: "notes", name: VIDEO.printComments, run: () => navigate(`/videos/${video.id}/notes`) },
        ...(mayEdit && video.status === "ready"
          ? [
              ...(canRepair
                ? [{ key: "missing", name: missing, note: missingNote, run: () => renderAgain(true) }]
                : []),
              ...(video.renditions.some(({ on_demand }) => on_demand)
                ? [{ key: "lazy", name: RENDER_AGAIN.lazy, note: lazyNote, run: renderLazy }]
                : []),
              { key: "all", name: all, note: allNote, run: () => renderAgain(false) },
            ]
          : []),
        ...(mayEdit ? [{ key: "delete", name: VIDEO.delete, run: remove }] : []),
      ]}
    />
  );
}
