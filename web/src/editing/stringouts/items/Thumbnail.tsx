// An item's thumbnail: the sprite that is nearest to its middle, or else its video's poster.

import { memo } from "react";
import { useQuery } from "@tanstack/react-query";
import { at, useEndpoint } from "../../../api/endpoint";
import type { StringoutSource } from "../../../api/types";
import { useDelay } from "../../../lib/hooks";
import { videoQuery } from "../../../library/useVideo";
import { cellNear } from "../../../playback/sprites/sprites";
import { useSprites } from "../../../playback/sprites/useSprites";
import { Icon } from "../../../ui/Icon";

/** Rows that only scroll past make no requests. */
const DELAY_MS = 150;

export const Thumbnail = memo(function Thumbnail({ source }: { source: StringoutSource }) {
  const { node } = useEndpoint();
  const isSettled = useDelay(DELAY_MS);
  const isWhole = source.is_audio || source.out_frame - source.in_frame === source.video_frames;
  const video = useQuery({ ...videoQuery(source.video_id), enabled: isSettled && !isWhole }).data;
  const showsPoster = isSettled && (isWhole || video);
  return (
    <span className="stringout-thumbnail">
      {!isWhole && video?.sprites_url ? (
        <Sprite
          url={video.sprites_url}
          privateId={video.private ? video.id : null}
          frame={(source.in_frame + source.out_frame) / 2}
        />
      ) : showsPoster && source.thumbnail ? (
        <img
          src={at(source.thumbnail.webp_url)}
          alt=""
          crossOrigin={node === null ? undefined : "anonymous"}
        />
      ) : (
        <Icon name={source.is_audio ? "waveform" : "film"} />
      )}
    </span>
  );
});

function Sprite({ url, privateId, frame }: { url: string; privateId: string | null; frame: number }) {
  const sprites = useSprites(url, privateId).data;
  const cell = sprites && cellNear(sprites, frame);
  const sheet = cell && sprites.sheets[cell.sheet];
  if (!sheet) return <Icon name="film" />;
  return (
    <svg
      viewBox={`${cell.x} ${cell.y} ${sprites.width} ${sprites.height}`}
      preserveAspectRatio="xMidYMid slice"
      aria-hidden="true"
    >
      <image href={sheet.url} width={sheet.width} height={sheet.height} />
    </svg>
  );
}
