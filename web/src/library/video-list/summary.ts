// Pure: what tiles and rows say about a video.

import type { Body, Video } from "../../api/types";
import { searched } from "../../lib/text/folded";
import { clock, durationSeconds } from "../../lib/format";
import { placeUrl } from "../../playback/video-page/deepLink";

/** Such as `0:05` or `1:02:05`: with leading zeros, it would look like a timecode without frames. */
export function durationOf({ duration_frames, frame_rate, is_still }: Video): string {
  return is_still || duration_frames === null || frame_rate === null
    ? ""
    : clock(durationSeconds(duration_frames, frame_rate)).replace(/^(00:)?0?/, "");
}

export type SearchMatch = Body<"SearchMatch"> | Body<"SpokenMatch">;

/** The text that explains a search result, unless the video's name already has all search terms. */
export function bestMatch(
  { filename, matches, spoken_matches, is_still }: Video,
  q: string,
): SearchMatch | undefined {
  const match = matches?.[0] ?? spoken_matches?.[0];
  if (
    !match ||
    searched(q)
      .split(/\s+/)
      .every((word) => searched(filename).includes(word))
  )
    return undefined;
  return is_still ? { ...match, timecode: null } : match;
}

/** The lines of a search result. The spoken match is shown even if other text explains the result. */
export function shownMatches(video: Video, q: string): SearchMatch[] {
  return [...new Set([bestMatch(video, q), video.spoken_matches?.[0]])].flatMap((match) => match ?? []);
}

/** Opens the video at the matching comment, subclip or spoken words. */
export function resultUrl(video: Video, match: SearchMatch | undefined): string {
  if (match && "transcript" in match) {
    const query = { frame: String(match.frame), transcript: match.transcript, find: match.text };
    return `${placeUrl(video.id, null)}?${new URLSearchParams(query)}`;
  }
  const id = match?.clip_id ?? match?.marker_id;
  return placeUrl(video.id, id ? { kind: match?.clip_id ? "clip" : "comment", id } : null);
}
