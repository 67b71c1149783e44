// The menu of a subclip's row beside the player.

import { useState } from "react";
import type { Permissions } from "../../access/permissions";
import type { Clip } from "../../api/types";
import { MARKS } from "../../playback/strings";
import { copyLink } from "../../playback/video-page/copyLink";
import { LINKS, VIDEO } from "../../playback/video-page/strings";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { LazyPullDialog } from "../pulls/LazyPullDialog";
import { SUBCLIPS } from "./strings";

interface SubclipMenuProps {
  clip: Clip;
  can: Permissions;
  project: string;
  /** Adds the subclip to a string-out. */
  onAdd: (() => void) | null;
  onRename: () => void;
  onDelete: () => void;
}

export function SubclipMenu({ clip, can, project, onAdd, onRename, onDelete }: SubclipMenuProps) {
  const { id, name, video_id } = clip;
  const [dialog, setDialog] = useState<"pull" | "share" | null>(null);
  const close = () => setDialog(null);
  const items = [
    can.originals && { key: "pull", name: VIDEO.pull, run: () => setDialog("pull") },
    onAdd && { key: "stringout", name: MARKS.stringout, run: onAdd },
    can.share && { key: "share", name: LINKS.guests, run: () => setDialog("share") },
    { key: "copy", name: LINKS.copy, run: () => void copyLink(video_id, { kind: "clip", id }) },
    can.edit && { key: "rename", name: VIDEO.rename, shortcut: "F2", run: onRename },
    can.edit && { key: "delete", name: VIDEO.delete, run: onDelete },
  ];

  return (
    <>
      <ActionMenu
        label={SUBCLIPS.actions(name)}
        text=""
        icon="dots"
        down
        items={items.flatMap((item) => item || [])}
      />
      {dialog === "pull" && (
        <LazyPullDialog
          name={name}
          video={video_id}
          handles={0}
          subclips={[name]}
          loadSource={async () => ({ subclips: [id] })}
          onClose={close}
        />
      )}
      {dialog === "share" && (
        <LazyShareDialog name={name} items={[{ clip: id }]} project={project} onClose={close} />
      )}
    </>
  );
}
