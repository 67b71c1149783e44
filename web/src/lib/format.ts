// Pure: formats sizes, rates, times and codec names. Times are integers, never floats.

import type { FrameRate } from "../api/types";
import { numbersFor, type Numbers } from "../i18n/numbers";
import { TIME } from "../i18n/time";

const SIZES = ["B", "kB", "MB", "GB", "TB", "PB"] as const;

/** Formats `1536000` as `1.5 MB`: decimal units, at most three significant digits. */
export function bytes(size: number): string {
  let unit = 0;
  let value = size;
  while (value >= 999.5 && unit < SIZES.length - 1) {
    value /= 1000;
    unit += 1;
  }
  const text = unit === 0 || value >= 99.95 ? Math.round(value) : value.toFixed(1).replace(".", TIME.decimal);
  return `${text} ${SIZES[unit]}`;
}

export function byteRate(perSecond: number): string {
  return `${bytes(perSecond)}/s`;
}

/** Formats `30000/1001` as `29.97`, with at most three decimals. */
export function frameRate(rate: FrameRate): string {
  const thousandths = Math.round((rate.num * 1000) / rate.den);
  const whole = Math.floor(thousandths / 1000);
  const rest = String(thousandths % 1000)
    .padStart(3, "0")
    .replace(/0+$/, "");
  return rest ? `${whole}.${rest}` : String(whole);
}

const two = (value: number) => String(value).padStart(2, "0");

/** Formats seconds as `HH:MM:SS`. */
export function clock(seconds: number): string {
  return `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
}

/** Whole seconds, but at least one. */
export function durationSeconds(frames: number, rate: FrameRate): number {
  const seconds = Number((BigInt(frames) * BigInt(rate.den)) / BigInt(rate.num));
  return frames > 0 ? Math.max(1, seconds) : 0;
}

/** Formats remaining or elapsed time as `a few seconds`, `4 min` or `2 h 05 min`. */
export function span(seconds: number): string {
  if (seconds < 10) return TIME.fewSeconds;
  if (seconds < 60) return `${Math.ceil(seconds / 5) * 5} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)} h ${two(minutes % 60)} min`;
  return TIME.days(Math.round(minutes / (24 * 60)));
}

/** Formats `420` thousandths as `42%`. Rounds down, so that 100% means complete. */
export function percent(permille: number): string {
  return `${Math.floor(permille / 10)}%`;
}

/** Replaces the backticks with which the API marks commands, for terminals. */
export function quoteCommands(text: string): string {
  return text.replace(/`([^`]+)`/g, "“$1”");
}

/** Formats `12345` as `12,345`, in the language of the page. */
export const grouped = (value: number) => numbersFor(TIME.locale).grouped(value);

/** Formats `3` and `frame` as `3 frames`, in the language of the page. */
export const count: Numbers["count"] = (value, one, other) =>
  numbersFor(TIME.locale).count(value, one, other);

/** Chooses the singular or the plural, in the language of the page. */
export const plural: Numbers["plural"] = (value, one, other) =>
  numbersFor(TIME.locale).plural(value, one, other);

/** Formats a point in time as `just now`, `5 min ago`, `yesterday` or its date. */
export function ago(time: string, nowMs: number): string {
  const then = Date.parse(time);
  if (Number.isNaN(then)) return "";
  const seconds = Math.max(0, Math.floor((nowMs - then) / 1000));
  if (seconds < 60) return TIME.justNow;
  if (seconds < 3600) return TIME.minutesAgo(Math.floor(seconds / 60));
  if (seconds < 24 * 3600) return TIME.hoursAgo(Math.floor(seconds / 3600));
  if (seconds < 48 * 3600) return TIME.yesterday;
  return day(new Date(then));
}

/** Formats `2026-11-25T09:05:00Z` as `2026-11-25` in local time. */
export function dayText(time: string): string {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : day(date);
}

/** The date in local time. */
function day(date: Date): string {
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
}

/**
 * Formats `2026-11-25T09:05:00Z` as `2026-11-25 09:05` in local time. Does not use `toLocaleString`, which blocks a
 * phone for 100 ms at its first call.
 */
export function dayAndTime(time: string): string {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : `${day(date)} ${timeOfDay(time)}`;
}

/** Formats `2026-11-25T09:05:00Z` as `09:05` in local time. */
export function timeOfDay(time: string): string {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : `${two(date.getHours())}:${two(date.getMinutes())}`;
}

/** Formats a point in time as `09:05` in local time, with the date unless that is today. */
export function timeOrDate(time: string, nowMs: number): string {
  return dayText(time) === day(new Date(nowMs)) ? timeOfDay(time) : dayAndTime(time);
}

/** Converts `until 2026-11-25T19:40:00Z` to local time. Other timestamps can be examples of the format, or names. */
export function withLocalDeadlines(text: string): string {
  return text.replace(/until ([\d-]{10}T[\d:.]+Z)/g, (_, time: string) => `until ${dayAndTime(time)}`);
}

/** Converts times such as `19:40:12 UTC` and `2026-11-25 19:40 UTC` in messages of a node to local time. */
export function withLocalTimes(text: string, nowMs: number): string {
  return text.replace(
    /\b(?:(\d{4}-\d\d-\d\d) )?(\d\d):(\d\d)(?::\d\d)? UTC\b/g,
    (_, date: string | undefined, hours: string, minutes: string) =>
      date
        ? dayAndTime(`${date}T${hours}:${minutes}:00Z`)
        : timeOfDay(new Date(new Date(nowMs).setUTCHours(Number(hours), Number(minutes))).toISOString()),
  );
}

/** Joins names as in `a, b and c`. */
export function listed(names: readonly string[], conjunction: string): string {
  return names.length > 1
    ? `${names.slice(0, -1).join(", ")} ${conjunction} ${names.at(-1)}`
    : names.join("");
}

const CODECS: Record<string, string> = {
  h264: "H.264",
  h265: "HEVC",
  hevc: "HEVC",
  vp8: "VP8",
  vp9: "VP9",
  av1: "AV1",
  mpeg2: "MPEG-2",
  mpeg2video: "MPEG-2",
  mpeg4: "MPEG-4",
  prores: "ProRes",
  dnxhd: "DNxHD",
  mjpeg: "Motion JPEG",
  aac: "AAC",
  mp3: "MP3",
  opus: "Opus",
  vorbis: "Vorbis",
  flac: "FLAC",
  ac3: "AC-3",
  eac3: "E-AC-3",
  pcm: "PCM",
};

/** The common name of a codec; unknown names are not changed. */
export function codec(name: string): string {
  return CODECS[name.toLowerCase().replace(/[.\-_ ]/g, "")] ?? name;
}

/** Formats `2` as `stereo`. */
export function channels(number: number): string {
  if (number === 1) return TIME.mono;
  if (number === 2) return TIME.stereo;
  if (number === 6) return "5.1";
  if (number === 8) return "7.1";
  return TIME.channels(number);
}
