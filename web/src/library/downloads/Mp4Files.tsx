// The MP4 entries of the download menu, one for each stored rendition.

import type { Video } from "../../api/types";
import { codec } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { SELECTION } from "../selection/strings";
import { hasMp4, mp4Url } from "./mp4";

export function Mp4Files({ video }: { video: Video }) {
  if (!hasMp4(video)) return null;
  const files =
    video.video_codec === "none"
      ? [{ name: "", detail: SELECTION.audioOnly }]
      : video.renditions
          .filter(({ on_demand }) => !on_demand)
          .map(({ name, resolution, codec: format }) => ({
            name,
            detail: `${resolution.width}×${resolution.height} · ${codec(format)}`,
          }));
  return files.map(({ name, detail }) => (
    <a key={name} className="download" href={mp4Url(video.id, name)} download>
      <Icon name="download" />
      <span>MP4 {name}</span>
      <span className="hint numeric">{detail}</span>
    </a>
  ));
}
