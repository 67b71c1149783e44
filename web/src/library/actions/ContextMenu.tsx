// The menu of a tile or row. It stays mounted after it closes, for the dialogs that it opens.

import { useEffect, useState } from "react";
import type { Video } from "../../api/types";
import { useChange } from "../../api/useChange";
import { withBase } from "../../lib/basePath";
import { copyLink } from "../../playback/video-page/copyLink";
import { placeUrl } from "../../playback/video-page/deepLink";
import { Dialog } from "../../ui/dialogs/Dialog";
import { renameVideo } from "../api";
import { SELECTION } from "../selection/strings";
import { NameForm } from "../sidebar/NameForm";
import { LIBRARY } from "../strings";
import { LIST } from "../video-list/strings";
import { NestedMenu, type MenuEntry } from "./NestedMenu";
import type { Anchor } from "./position";
import { useActions } from "./useActions";

interface ContextMenuProps {
  videos: readonly Video[];
  anchor: Anchor;
  onDelete: (ids: readonly string[]) => void;
  /** The videos have left the list. */
  onGone: () => void;
}

export default function ContextMenu({ videos, anchor, onDelete, onGone }: ContextMenuProps) {
  const [closed, setClosed] = useState<Anchor | null>(null);
  const [isRenaming, setRenaming] = useState(false);
  const { actions, dialogs, allowed } = useActions(videos, onDelete);
  const [video] = videos;
  useEffect(() => {
    if (!video) onGone();
  }, [video, onGone]);
  if (!video) return null;

  const isSingle = videos.length === 1;
  const own: MenuEntry[] = [
    {
      key: "open",
      name: SELECTION.openInTab,
      icon: "fullscreen",
      run: () => void open(withBase(placeUrl(video.id, null)), "_blank", "noopener"),
    },
    { key: "copy", name: SELECTION.copyLink, icon: "link", run: () => void copyLink(video.id, null) },
  ];
  if (allowed.edit)
    own.push({ key: "rename", name: SELECTION.rename, icon: "pencil", run: () => setRenaming(true) });
  return (
    <>
      {closed !== anchor && (
        <NestedMenu
          key={`${anchor.x} ${anchor.y}`}
          label={LIBRARY.actions(isSingle ? video.filename : LIBRARY.items(videos.length))}
          anchor={anchor}
          items={isSingle || actions.length === 0 ? [...own, ...actions] : actions}
          onClose={() => setClosed(anchor)}
        />
      )}
      {dialogs}
      {isRenaming && <RenameDialog video={video} onClose={() => setRenaming(false)} />}
    </>
  );
}

function RenameDialog({ video, onClose }: { video: Video; onClose: () => void }) {
  const { run } = useChange("videos", "video");
  const save = async (name: string) => {
    const isRenamed = (await run(() => renameVideo(video.id, name))) !== undefined;
    if (isRenamed) onClose();
    return isRenamed;
  };
  return (
    <Dialog title={SELECTION.rename} onClose={onClose}>
      <NameForm
        label={LIST.columns.name}
        action={SELECTION.rename}
        name={video.filename}
        maxLength={255}
        onSave={save}
        onCancel={onClose}
      />
    </Dialog>
  );
}
