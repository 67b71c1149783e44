// Pure: frames, SMPTE timecode and the media clock. All values are integers; only the browser's `currentTime` is a
// float.

import type { FrameRate } from "../api/types";

export interface Timecode {
  /** Frames since 00:00:00:00. The numbers that drop-frame skips do not count. */
  frame: number;
  drop: boolean;
}

/** Frame numbers in one second of timecode, such as 30 for 30000/1001. */
export function nominalRate(rate: FrameRate): number {
  return Math.floor((2 * rate.num + rate.den) / (2 * rate.den));
}

/** Parses `01:00:00:12`, or `01:00:00;12` for drop-frame; `null` if invalid. */
export function parseTimecode(text: string, rate: FrameRate): Timecode | null {
  const match = /^(\d{2}):(\d{2}):(\d{2})([:;.])(\d{2,3})$/.exec(text.trim());
  if (!match) return null;
  const nominal = nominalRate(rate);
  const [hours, minutes, seconds, frames] = [match[1], match[2], match[3], match[5]].map(Number) as [
    number,
    number,
    number,
    number,
  ];
  if (hours > 23 || minutes > 59 || seconds > 59 || frames >= nominal) return null;
  // Phones that record exactly 30 frames per second may count so too.
  const drop = match[4] !== ":" && nominal % 30 === 0;
  const total = hours * 60 + minutes;
  let frame = (total * 60 + seconds) * nominal + frames;
  if (drop) {
    const dropped = nominal / 15;
    // The first numbers of a minute do not exist, except in every tenth.
    if (seconds === 0 && frames < dropped && minutes % 10 !== 0) return null;
    frame -= dropped * (total - Math.floor(total / 10));
  }
  return { frame, drop };
}

/** Wraps at 24 hours. */
export function formatTimecode(timecode: Timecode, rate: FrameRate): string {
  const nominal = nominalRate(rate);
  const { drop } = timecode;
  let frame = timecode.frame;
  if (drop) {
    const dropped = nominal / 15;
    const tenMinutes = nominal * 600 - dropped * 9;
    const minute = nominal * 60 - dropped;
    frame %= tenMinutes * 144;
    const tens = Math.floor(frame / tenMinutes);
    const rest = frame % tenMinutes;
    frame += dropped * 9 * tens;
    if (rest >= nominal * 60) frame += dropped * (1 + Math.floor((rest - nominal * 60) / minute));
  } else {
    frame %= nominal * 86_400;
  }
  const two = (value: number) => String(value).padStart(2, "0");
  const seconds = Math.floor(frame / nominal);
  const last = String(frame % nominal).padStart(nominal > 100 ? 3 : 2, "0");
  return `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}${drop ? ";" : ":"}${last}`;
}

/** The source timecode of a frame. Without a start timecode, it is non-drop-frame from zero, as in exports. */
export function timecodeAt(frame: number, rate: FrameRate, start: string | null): string {
  const origin = start === null ? null : parseTimecode(start, rate);
  return formatTimecode({ frame: (origin?.frame ?? 0) + frame, drop: origin?.drop ?? false }, rate);
}

/** A duration as a timecode. It is drop-frame only if `start` is. */
export function durationTimecode(frames: number, rate: FrameRate, start: string | null): string {
  const origin = start === null ? null : parseTimecode(start, rate);
  return formatTimecode({ frame: frames, drop: origin?.drop ?? false }, rate);
}

/**
 * Parses a typed position: a timecode, its last parts (`5:10`), digits from the right (`510`), or relative frames
 * (`+12`, `-3`). Without hours, it has those of `start`. `null` if it is invalid or outside the video.
 */
export function typedFrame(
  text: string,
  here: number,
  rate: FrameRate,
  start: string | null,
  frames: number,
): number | null {
  const typed = text.trim();
  if (/^[+-]\d{1,9}$/.test(typed)) return inside(here + Number(typed), frames);
  const nominal = nominalRate(rate);
  const width = nominal > 100 ? 3 : 2;
  const origin = start === null ? null : parseTimecode(start, rate);
  const drop = origin?.drop ?? false;
  const hour = start?.slice(0, 2) ?? "00";
  let parts: string[];
  if (/^\d+$/.test(typed) && typed.length <= 6 + width) {
    const digits = typed.padStart(6 + width, typed.length > 4 + width ? "0" : `${hour}000000`);
    parts = [digits.slice(0, 2), digits.slice(2, 4), digits.slice(4, 6), digits.slice(6)];
  } else if (/^\d{1,3}([:;.]\d{1,3}){1,3}$/.test(typed)) {
    parts = typed.split(/[:;.]/);
    while (parts.length < 4) parts.unshift(parts.length < 3 ? "0" : hour);
  } else {
    return null;
  }
  const [hours, minutes, seconds, last] = parts.map((part) => String(Number(part)).padStart(2, "0"));
  const found = parseTimecode(
    `${hours}:${minutes}:${seconds}${drop ? ";" : ":"}${last?.padStart(width, "0")}`,
    rate,
  );
  return found && inside(found.frame - (origin?.frame ?? 0), frames);
}

function inside(frame: number, frames: number): number | null {
  return frame >= 0 && frame < frames ? frame : null;
}

/** The visible frame at a media time in microseconds. */
export function frameAt(microseconds: number, rate: FrameRate, frames: number): number {
  // Rounding to microseconds may give a time just before the start of the frame, as for 1001/30000 s.
  const frame = Number((BigInt(microseconds + 2) * BigInt(rate.num)) / (BigInt(rate.den) * 1_000_000n));
  return Math.max(0, Math.min(frame, frames - 1));
}

/** The media time in the middle of a frame, where rounding cannot select another frame. */
export function middleOf(frame: number, rate: FrameRate): number {
  return Number((BigInt(2 * frame + 1) * BigInt(rate.den) * 1_000_000n) / BigInt(2 * rate.num));
}

/** Converts `currentTime` to microseconds. */
export function microseconds(seconds: number): number {
  return Math.round(seconds * 1_000_000);
}

/** The number of frames closest to one second. */
export function framesPerSecond(rate: FrameRate): number {
  return nominalRate(rate);
}
