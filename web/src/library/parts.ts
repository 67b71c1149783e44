// Pure: the files of a video. A spanned recording has several.

import type { Video } from "../api/types";

export type VideoFile = Video["parts"][number];

/** In playback order.  */
export function filesOf({ id, filename, size_bytes, parts }: VideoFile & Pick<Video, "parts">): VideoFile[] {
  return [{ id, filename, size_bytes }, ...parts];
}

export function totalBytes(video: Parameters<typeof filesOf>[0]): number {
  return filesOf(video).reduce((sum, { size_bytes }) => sum + size_bytes, 0);
}

/** Whether the original can be downloaded. A sequence has no hash, because its original is its frames. */
export function hasOriginal({ blake3, sequence }: Pick<Video, "blake3" | "sequence">): boolean {
  return sequence ? sequence.files > 0 : blake3 !== null;
}

/** Whether proxies and pulls can be made of it: it has been analysed, and isn't a still. */
export function isFootage({
  duration_frames,
  is_still,
}: Pick<Video, "duration_frames" | "is_still">): boolean {
  return duration_frames !== null && !is_still;
}
