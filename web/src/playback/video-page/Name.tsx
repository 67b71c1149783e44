// The name of the video in the top bar, which can be changed in place.

import type { RefObject } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import { changeVideo } from "../../api/events";
import { renameVideo } from "../../library/api";
import { shortFolder } from "../../library/sequence/summary";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { VIDEO } from "./strings";
import { NameField } from "../../ui/NameField";

interface NameProps {
  video: Video;
  heading: RefObject<HTMLHeadingElement | null>;
  editing: boolean;
  onEdit: (editing: boolean) => void;
}

export function Name({ video, heading, editing, onEdit }: NameProps) {
  const client = useQueryClient();
  const canRename = useHasLevel(video.project, "editor");
  const folder = video.sequence?.folder;
  // Optimistic, and rolled back if the node rejects the name.
  const rename = async (filename: string) => {
    onEdit(false);
    const old = video.filename;
    if (filename === old) return;
    changeVideo(client, video.id, (cached) => ({ ...cached, filename }));
    try {
      await renameVideo(video.id, filename);
    } catch (error) {
      changeVideo(client, video.id, (cached) => ({ ...cached, filename: old }));
      notify(messageOf(error), { tone: "bad" });
    }
  };
  return (
    <div className="video-name">
      <h1
        ref={heading}
        tabIndex={-1}
        title={video.filename}
        onDoubleClick={() => onEdit(canRename)}
        className={editing ? "sr-only" : ""}
      >
        {video.filename}
      </h1>
      {folder && !editing && (
        <p className="video-folder hint" title={folder}>
          {shortFolder(folder)}
        </p>
      )}
      {editing && (
        <NameField
          className="video-name-field"
          label={VIDEO.name}
          name={video.filename}
          isFilename
          onDone={(name) => void rename(name)}
        />
      )}
    </div>
  );
}
