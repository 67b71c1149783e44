// Pure: whether a video's logging alone gives an NLE something to import.

import type { Video } from "../../api/types";

/** Whether it is analysed footage with a description, tags, a rating or fields. */
export function hasLogging({ duration_frames, is_still, description, rating, tags, fields }: Video): boolean {
  if (!duration_frames || is_still) return false;
  return Boolean(description || rating) || tags.length + Object.keys(fields ?? {}).length > 0;
}
