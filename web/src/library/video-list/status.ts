// Pure: states that the API's status doesn't tell apart.

import type { Video } from "../../api/types";

/** The thumbnails and the audio are done before a slot for the frames is free. */
const STARTED_PERMILLE = 50;
const STALLED_MS = 60_000;

/** Whether no node has started on the video. Between two pieces, it still counts as rendering. */
export function isQueued({ status, at_work, progress_permille }: Video): boolean {
  const isWaiting = status === "probing" || (status === "rendering" && progress_permille < STARTED_PERMILLE);
  return isWaiting && at_work.length === 0;
}

/** Whether an upload has made no progress for a minute. `seenMs`: when its current progress was first seen. */
export function isIncomplete(video: Video, seenMs: number, nowMs: number): boolean {
  const sinceMs = video.progress_permille === 0 ? Date.parse(video.created_at) : seenMs;
  return video.status === "uploading" && Boolean(video.upload) && nowMs - sinceMs > STALLED_MS;
}
