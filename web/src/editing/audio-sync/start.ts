// Pure: where a recording begins on the timeline of a video, in nanoseconds.

import type { FrameRate, Probe } from "../../api/types";
import { clock } from "../../lib/format";
import { nominalRate, parseTimecode } from "../../playback/timecode";
import { TIME } from "../../i18n/time";

/** Moves a recording by frames of the video; negative is earlier. */
export function movedBy(startNs: number, frames: number, rate: FrameRate): number {
  return startNs + nanoseconds(frames, rate);
}

/** What is known of the time of day at which a file begins, and of its length. */
export interface Recorded {
  start_timecode: string | null;
  frame_rate: FrameRate | null;
  duration_frames: number | null;
}

/**
 * Where the recording begins if both clocks were set alike; `null` unless both ran at the same time. `first`: the
 * time of day of the first sample in nanoseconds, which is more exact than timecode.
 */
export function startByTimecode(
  video: Recorded,
  recording: Recorded,
  first: number | null = null,
): number | null {
  const { frame_rate: rate } = video;
  const picture = timeOfDay(video);
  const sound = first ?? timeOfDay(recording);
  if (rate === null || picture === null || sound === null) return null;
  const day = nanoseconds(nominalRate(rate) * 86_400, rate);
  const length = lengthOf(video);
  // One of the two may have begun before midnight.
  const starts = [0, day, -day].map((days) => sound - picture + days);
  return starts.find((start) => start < length && start + lengthOf(recording) > 0) ?? null;
}

/** The time of day at which a recording begins, as its recorder wrote it. */
export function firstSampleNs(probe: Probe | null): number | null {
  const first = probe?.found.recording?.first_sample ?? null;
  const rate = probe?.audio[0]?.sample_rate;
  return first !== null && rate ? Math.round((first * 1e9) / rate) : null;
}

function nanoseconds(frames: number, rate: FrameRate): number {
  return Math.round((frames * rate.den * 1e9) / rate.num);
}

function lengthOf({ frame_rate, duration_frames }: Recorded): number {
  return frame_rate ? nanoseconds(duration_frames ?? 0, frame_rate) : 0;
}

function timeOfDay({ frame_rate: rate, start_timecode: start }: Recorded): number | null {
  const timecode = rate && start !== null ? parseTimecode(start, rate) : null;
  return rate && timecode && nanoseconds(timecode.frame, rate);
}

/** Formats a time without its sign, as `00:01:02.340`. */
export function exactTime(ns: number): string {
  const ms = Math.round(Math.abs(ns) / 1e6);
  return `${clock(Math.floor(ms / 1000))}${TIME.decimal}${String(ms % 1000).padStart(3, "0")}`;
}
