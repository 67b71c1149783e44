// The picture of a video at an in point.

import type { Video } from "../../api/types";
import { useSprites } from "../../playback/sprites/useSprites";
import { useVideo } from "../../library/useVideo";
import { Poster } from "../../library/video-list/Poster";
import { SpritePicture } from "../../playback/sprites/SpritePicture";
import { useScrollSettled } from "../../library/video-list/fastScroll";

/** Must match `.cut-picture` in `import.css`. */
const HEIGHT_PX = 54;

export function CutPicture({ video, frame }: { video: string; frame: number }) {
  const isSettled = useScrollSettled();
  return (
    <span className="cut-picture">
      {isSettled && <FrameThumbnail id={video} frame={frame} height={HEIGHT_PX} />}
    </span>
  );
}

interface Thumbnail {
  frame: number;
  height: number;
}

/** The filmstrip thumbnail that is nearest to a frame. */
export function FrameThumbnail({ id, ...thumbnail }: Thumbnail & { id: string }) {
  const video = useVideo(id).data;
  if (!video) return null;
  if (!video.sprites_url || video.kind === "audio") return <Poster video={video} sizes="96px" />;
  return <FromSprites video={video} url={video.sprites_url} {...thumbnail} />;
}

function FromSprites({ video, url, ...thumbnail }: Thumbnail & { video: Video; url: string }) {
  const sprites = useSprites(url, video.private ? video.id : null).data;
  return sprites ? <SpritePicture sprites={sprites} {...thumbnail} /> : null;
}
