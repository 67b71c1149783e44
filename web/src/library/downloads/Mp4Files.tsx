// The MP4 entries of the download menu: a review file with the video’s LUT, and each stored rendition.

import type { Video } from "../../api/types";
import { proxyUrl } from "../../editing/edit-proxies/api";
import { PROXIES } from "../../editing/edit-proxies/strings";
import { useEditProxies } from "../../editing/edit-proxies/useEditProxies";
import { OUTPUT } from "../../editing/formats/strings";
import { bytes, codec } from "../../lib/format";
import { Icon } from "../../ui/Icon";
import { SELECTION } from "../selection/strings";
import { hasLook, hasMp4, mp4Url } from "./mp4";

const PRESET = "h264";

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
  return (
    <>
      {hasLook(video) && <WithLut video={video} />}
      {files.map(({ name, detail }) => (
        <a key={name} className="download" href={mp4Url(video.id, name)} download>
          <Icon name="download" />
          <span>
            MP4 {name}
            {hasLook(video) && <span className="hint">{OUTPUT.withoutLut}</span>}
          </span>
          <span className="hint numeric">{detail}</span>
        </a>
      ))}
    </>
  );
}

/** Downloads the video's current review file, or else requests it. */
function WithLut({ video }: { video: Video }) {
  const { can, proxies, create } = useEditProxies(video);
  const proxy = proxies.findLast(({ preset }) => preset === PRESET);
  const label = (detail: string) => (
    <>
      <Icon name="download" />
      <span>{OUTPUT.withLut}</span>
      <span className="hint numeric">{detail}</span>
    </>
  );

  if (proxy?.status === "ready" && !proxy.outdated)
    return (
      <a className="download" href={proxyUrl(proxy.id)} download>
        {label(bytes(proxy.size_bytes ?? 0))}
      </a>
    );
  const progress =
    (proxy?.status === "queued" || proxy?.status === "rendering") && PROXIES.states[proxy.status];
  return (
    can.edit && (
      <button className="download" type="button" onClick={() => void create(PRESET)}>
        {label(progress || OUTPUT.renderFirst)}
      </button>
    )
  );
}
