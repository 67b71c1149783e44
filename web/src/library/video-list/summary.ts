// Pure: what tiles and rows say about a video.

import type { Clip, Video } from "../../api/types";
import { searched } from "../../lib/folded";
import { clock, durationSeconds } from "../../lib/format";

/** Such as `0:05` or `1:02:05`: with leading zeros, it would look like a timecode without frames. */
export function durationOf({ duration_frames, frame_rate, is_still }: Video): string {
  return is_still || duration_frames === null || frame_rate === null
    ? ""
    : clock(durationSeconds(duration_frames, frame_rate)).replace(/^(00:)?0?/, "");
}

/** The subclip whose name has most of the search terms that the video's own name lacks. */
export function matchingClip({ filename, clips }: Video, q: string): Clip | undefined {
  const name = searched(filename);
  const words = searched(q)
    .split(/\s+/)
    .filter((word) => !name.includes(word));
  const score = (clip?: Clip) => words.filter((word) => clip && searched(clip.name).includes(word)).length;
  return clips.reduce<Clip | undefined>((best, clip) => (score(clip) > score(best) ? clip : best), undefined);
}
