// The number of this version in the top bar, with a menu of all versions and what can be done with them.

import "./versions.css";
import { useQueryClient } from "@tanstack/react-query";
import { useHasLevel } from "../../access/projectRole";
import type { Video } from "../../api/types";
import { navigate } from "../../lib/router";
import { useCommands } from "../../app/command-palette/commands";
import { VERSIONS as V } from "./strings";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { takeOut } from "./stack";
import { useVersions } from "./versions";

interface VersionMenuProps {
  video: Video;
  /** Opens the comparison with another video. */
  onCompare: (video: string) => void;
  /** `null` if the user can't upload a new version. */
  onUpload: (() => void) | null;
}

export default function VersionMenu({ video, onCompare, onUpload }: VersionMenuProps) {
  const client = useQueryClient();
  const mayEdit = useHasLevel(video.project, "editor");
  const all = useVersions(video).data?.versions ?? [];
  const own = all.findIndex((version) => version.video === video.id);
  /** The version before this one, which one wants to compare most. */
  const other = all[own - 1] ?? all[own + 1];
  const compare = other && {
    name: V.compareWith(all.indexOf(other) + 1),
    run: () => onCompare(other.video),
  };
  useCommands(compare ? [compare] : []);
  return (
    <span className="version-menu">
      <ActionMenu
        label={V.place(video.version, video.versions)}
        text={V.place(video.version, video.versions)}
        icon="film"
        down
        items={[
          ...all
            .map((version, index) => ({
              key: version.video,
              name: V.short(index + 1),
              note: version.filename,
              run: () => navigate(`/videos/${version.video}`),
            }))
            .reverse(),
          ...(compare ? [{ key: "compare", ...compare }] : []),
          ...(onUpload ? [{ key: "upload", name: V.upload, run: onUpload }] : []),
          ...(mayEdit
            ? [{ key: "out", name: V.unstack, note: V.unstackNote, run: () => void takeOut(client, video) }]
            : []),
        ]}
      />
    </span>
  );
}
