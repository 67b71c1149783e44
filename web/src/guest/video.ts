// Pure: what the player needs to know of a film behind a link.

import type { ChosenLook, FrameRate, Thumbnail } from "../api/types";
import { sharedLook } from "../editing/luts/graded";
import { clock, durationSeconds } from "../lib/format";
import type { Aspect } from "../review/drawings/strokes";
import { timecodeAt } from "../playback/timecode";
import type { ReviewNote, ReviewVideo } from "./types";
import { largeImage } from "../playback/still/image";
import { firstNumberOf, numberingOf, type Numbering } from "../playback/sequence/numbers";

/** A film, or the part of it that the link shows. Frames count from the beginning of the whole film. */
export interface Film {
  id: string;
  title: string;
  rate: FrameRate;
  first: number;
  /** First frame after it. */
  end: number;
  startTimecode: string | null;
  /** Set for an image sequence. */
  numbering: Numbering | null;
  /** The number of frame 0, which other videos can have too. */
  firstNumber: number | undefined;
  /** Changes when frames of a sequence arrive or are rendered; `null` for other videos. */
  revision: string | null;
  /** Changes with the subtitles; `null` if there are none. */
  subtitlesRevision: string | null;
  aspect: Aspect;
  /** `null` while it cannot be played. */
  url: string | null;
  /** Whether the stream has only the part, and not the whole film. */
  isCut: boolean;
  hasSound: boolean;
  /** Whether it is an audio file, which has a waveform but no poster. */
  isAudio: boolean;
  thumbnails: readonly Thumbnail[];
  /** The large image of a still, which is shown instead of the player. */
  still: Thumbnail | null;
  /** What everybody sees; `null` for the picture as it was recorded. */
  look: ChosenLook | null;
  /** The items of a string-out; empty for other videos. */
  items: NonNullable<ReviewVideo["timeline"]>["items"];
  /** The name to overlay on the image. */
  watermark: string | null;
}

export function filmOf(video: ReviewVideo, watermark: string | null = null): Film {
  const { clip, hls_url: url, look, sequence, timeline } = video;
  return {
    id: video.id,
    title: clip?.name || video.filename,
    rate: video.frame_rate ?? { num: 25, den: 1 },
    first: clip?.in_frame ?? 0,
    end: Math.max(1, clip?.out_frame ?? video.duration_frames ?? 1),
    startTimecode: timeline?.start_timecode ?? video.start_timecode,
    numbering: numberingOf(video),
    firstNumber: firstNumberOf(video),
    revision: sequence ? `${video.generation} ${sequence.files} ${sequence.bad_frames}` : null,
    subtitlesRevision: video.transcripts_revision,
    aspect: { width: video.width ?? 16, height: video.height ?? 9 },
    url,
    isCut: clip !== null,
    // The waveform is missing until all audio is rendered, and timelines have none.
    hasSound: video.peaks_url !== null || video.status !== "ready" || Boolean(timeline),
    isAudio: video.status === "ready" && video.peaks_url !== null && video.thumbnails.length === 0,
    thumbnails: video.thumbnails,
    still: largeImage(video.thumbnails),
    look: look && sharedLook(look) !== "off" ? { ...look, look: sharedLook(look) } : null,
    items: timeline?.is_stringout ? timeline.items : [],
    watermark,
  };
}

/** The string-out item that contains a frame. A gap is an item without a name. */
export const itemAt = ({ items }: Pick<Film, "items">, frame: number) =>
  items.findLast(({ start_frame }) => start_frame <= frame);

/** The duration as `1:05` or `1:02:05`; empty for a still, and while it is unknown. */
export function durationOf({ first, end, rate }: Pick<Film, "first" | "end" | "rate">): string {
  return end - first > 1 ? clock(durationSeconds(end - first, rate)).replace(/^(00:)?0?/, "") : "";
}

export const placeOf = (film: Film, frame: number) =>
  film.firstNumber === undefined
    ? timecodeAt(frame, film.rate, film.startTimecode)
    : String(film.firstNumber + frame);

/** The timecode of a frame, or those of a range's first and last frames. `out` is the frame after it. */
export const rangeOf = (film: Film, start: number, out: number) =>
  placeOf(film, start) + (out > start + 1 ? ` – ${placeOf(film, out - 1)}` : "");

/** Whether a note is about the film and not about one of its places. */
export function isOnWhole(film: Film, { in_frame, out_frame }: Pick<ReviewNote, "in_frame" | "out_frame">) {
  return in_frame <= film.first && out_frame >= film.end && film.end - film.first > 1;
}

/** Notes with something to show at a frame. */
export function notesAt(notes: readonly ReviewNote[], frame: number): ReviewNote[] {
  return notes.filter(({ in_frame, out_frame }) => frame >= in_frame && frame < out_frame);
}

/** The share of the film that was played, in thousandths. */
export function permille(played: readonly (readonly [from: number, to: number])[], seconds: number): number {
  const total = played.reduce((sum, [from, to]) => sum + to - from, 0);
  return seconds > 0 ? Math.max(0, Math.min(1000, Math.round((1000 * total) / seconds))) : 0;
}
