// The part of the top bar that belongs to a video: name, status, other videos, proxies, pulls, downloads, links and actions.

import { lazy, Suspense, useState, type RefObject } from "react";
import { deleteVideos } from "../../library/trash/deleteVideos";
import type { Permissions } from "../../access/permissions";
import { useMe } from "../../access/api";
import type { RenderAgain, Video } from "../../api/types";
import { renderVideo } from "../../library/api";
import { useChange } from "../../api/useChange";
import { ArchiveChip, VideoChip } from "../../ui/StateChip";
import { PageBar } from "../../app/pageBar";
import { navigate } from "../../lib/router";
import { notify } from "../../ui/notify";
import type { Editor } from "./useEditor";
import { useCommands } from "../../app/command-palette/commands";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { LINKS, RENDER_AGAIN, VIDEO } from "./strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { approvalControls } from "../../review/approvals/LazyApprovals";
import { isInReview } from "../../review/approvals/reviewText";
import { APPROVAL_WORDS } from "../../ui/statusStrings";
import { isPlayable } from "./Stage";
import { VERSIONS } from "../../review/versions/strings";
import { useNewVersion } from "../../review/versions/useNewVersion";
import { copyLink } from "./copyLink";
import { Download } from "../../library/downloads/Download";
import { ProxyButton } from "../../editing/edit-proxies/ProxyButton";
import { hasOriginal, isFootage } from "../../library/parts";
import type { PlayerHandle } from "../player/Player";
import { Name } from "./Name";
import { Neighbours } from "./Neighbours";
import { Pull } from "./Pull";
import { useQueryClient } from "@tanstack/react-query";
import { rateByKey } from "../../library/rating/keys";
import { usePlainKeys } from "../../library/usePlainKeys";
import { firstNumberOf } from "../sequence/numbers";
import { useStarsInBar } from "../../library/rating/useStarsInBar";

const LabelDialog = lazy(() => import("../../library/tags/LabelDialog"));
const VersionMenu = lazy(() => import("../../review/versions/VersionMenu"));
const Stars = lazy(() => import("../../library/rating/Stars"));

interface BarProps {
  player: RefObject<PlayerHandle | null>;
  video: Video;
  editor: Editor;
  heading: RefObject<HTMLHeadingElement | null>;
}

export function Bar({ video, editor, heading, player }: BarProps) {
  const [renaming, setRenaming] = useState(false);
  const [isTagging, setTagging] = useState(false);
  const newVersion = useNewVersion(video);
  const client = useQueryClient();
  usePlainKeys((event) => editor.can.edit && rateByKey(event, client, [video]));
  const hasStars = useStarsInBar();
  const hasFrames = isFootage(video) && hasOriginal(video);
  return (
    <PageBar>
      <Name video={video} heading={heading} editing={renaming} onEdit={setRenaming} />
      <VideoChip video={video} />
      <ArchiveChip archive={video.archive} />
      {video.versions > 1 && (
        <Suspense fallback={null}>
          <VersionMenu video={video} onCompare={editor.compare} onUpload={newVersion.choose} />
        </Suspense>
      )}
      <span className="page-bar-space" />
      {hasStars && (
        <div className="page-bar-stars">
          <Suspense fallback={null}>
            <Stars video={video} />
          </Suspense>
        </div>
      )}
      <Neighbours video={video.id} />
      {hasFrames && editor.can.download && <ProxyButton video={video} />}
      {hasFrames && editor.can.originals && <Pull video={video} editor={editor} player={player} />}
      {editor.can.download && hasOriginal(video) && (
        <Download video={video} editor={editor} player={player} />
      )}
      <Share video={video} editor={editor} />
      <Actions
        video={video}
        can={editor.can}
        onRename={() => setRenaming(true)}
        onLabels={() => setTagging(true)}
        onUpload={newVersion.choose}
      />
      <Suspense fallback={null}>
        {isTagging && <LabelDialog videos={[video]} onClose={() => setTagging(false)} />}
        {newVersion.dialog}
      </Suspense>
    </PageBar>
  );
}

function Share({ video: shared, editor }: { video: Video; editor: Editor }) {
  const { id: video, filename } = shared;
  const first = firstNumberOf(shared);
  const [isSharing, setSharing] = useState(false);
  const { marks, playhead } = editor;
  const range = marks.in !== null && marks.out !== null ? { in: marks.in, out: marks.out } : null;
  const link = (key: "frame" | "range" | "video", run: () => Promise<void>) => ({
    key,
    name: LINKS[key],
    run: () => void run(),
  });
  const mayShare = editor.can.share;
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
            : [link("frame", () => copyLink(video, { kind: "frame", frame: playhead.frame() }, first))]),
          ...(range ? [link("range", () => copyLink(video, { kind: "range", ...range }, first))] : []),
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
  can: Permissions;
  onLabels: () => void;
  onUpload: (() => void) | null;
}

function Actions({ video, can, onRename, onLabels, onUpload }: ActionsProps) {
  const { run } = useChange("jobs", "videos", "video");
  const render = (options: RenderAgain) => run(() => renderVideo(video.id, options));
  const renderAgain = async (missing: boolean) => {
    const started = await render({ missing });
    if (started) notify(RENDER_AGAIN.started(started));
  };
  const renderLazy = async () => {
    const started = await render({ all_renditions: true });
    if (started) notify(started.renditions ? RENDER_AGAIN.lazyStarted : RENDER_AGAIN.lazyAlready);
  };
  const remove = () => {
    deleteVideos([video.id], video.filename, can, () => navigate(`/videos/${video.id}`));
    navigate("/");
  };
  const me = useMe().data;
  const canRepair = me?.is_admin || me?.has_people === false;
  const { missing, missingNote, all, allNote, lazyNote } = RENDER_AGAIN;
  const approve =
    can.comment && isPlayable(video) && !video.waiting_to_sync && !isInReview(video)
      ? [{ key: "approve", name: APPROVAL_WORDS.open, run: () => approvalControls.open() }]
      : [];
  if (!can.edit)
    return approve.length > 0 && <ActionMenu label={VIDEO.more} text="" icon="dots" down items={approve} />;
  return (
    <ActionMenu
      label={VIDEO.more}
      text=""
      icon="dots"
      down
      items={[
        ...(onUpload ? [{ key: "version", name: VERSIONS.upload, run: onUpload }] : []),
        ...approve,
        { key: "rename", name: VIDEO.rename, run: onRename },
        { key: "labels", name: VIDEO.labels, run: onLabels },
        ...(video.status === "ready"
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
        { key: "delete", name: VIDEO.delete, run: remove },
      ]}
    />
  );
}
