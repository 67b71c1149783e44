// Pure: zooming and scrolling of the timeline, and its waveform.

import type { FrameRate } from "../../api/types";

/** The visible frames; `to` is the first one after them. */
export interface View {
  from: number;
  to: number;
}

/** Visible frames at the highest zoom. */
const FRAMES_MIN = 24;

/** Changes the length by `factor`. The frame at `position`, from 0 to 1, stays in place. */
export function zoomed({ from, to }: View, factor: number, position: number, frames: number): View {
  const length = Math.max(Math.min(FRAMES_MIN, frames), Math.min(frames, Math.round((to - from) * factor)));
  const fixed = from + (to - from) * position;
  return clamped(Math.round(fixed - length * position), length, frames);
}

/** Moves the view by a number of frames. */
export function scrolled({ from, to }: View, by: number, frames: number): View {
  return clamped(from + Math.round(by), to - from, frames);
}

/** The view after the length of a sequence has changed. It stays zoomed out, or keeps its zoom. */
export function resized({ from, to }: View, oldFrames: number, frames: number): View {
  return clamped(from, to - from >= oldFrames ? frames : to - from, frames);
}

/** Scrolls to a frame, unless it is already visible. */
export function withFrame(view: View, frame: number, frames: number): View {
  if (frame >= view.from && frame < view.to) return view;
  const length = view.to - view.from;
  return clamped(frame - Math.round(length / 10), length, frames);
}

/** The frame at a distance in pixels from the left edge. */
export function frameUnder({ from, to }: View, pixels: number, width: number): number {
  if (width <= 0) return from;
  return Math.max(from, Math.min(to - 1, from + Math.floor((pixels / width) * (to - from))));
}

/** Zooms and scrolls so that the frames under two fingers stay there while these move. */
export function pinched(
  view: View,
  before: readonly number[],
  after: readonly number[],
  left: number,
  width: number,
  frames: number,
): View {
  const spread = ([a = 0, b = 0]: readonly number[]) => Math.max(20, Math.abs(a - b));
  const middle = ([a = 0, b = 0]: readonly number[]) => ((a + b) / 2 - left) / width;
  const closer = zoomed(view, spread(before) / spread(after), middle(before), frames);
  return scrolled(closer, (middle(before) - middle(after)) * (closer.to - closer.from), frames);
}

/** The item that begins nearest to a frame, but no further than `most` frames away. */
export function nearest<Item extends { in_frame: number }>(
  items: readonly Item[],
  frame: number,
  most: number,
): Item | null {
  const distance = ({ in_frame }: Item) => Math.abs(in_frame - frame);
  const [first] = items.filter((item) => distance(item) <= most).sort((a, b) => distance(a) - distance(b));
  return first ?? null;
}

function clamped(from: number, length: number, frames: number): View {
  const start = Math.max(0, Math.min(from, frames - length));
  return { from: start, to: Math.min(frames, start + length) };
}

export interface Level {
  samples_per_bucket: number;
  buckets: number;
  offset: number;
}

/** Size of the header of a level in the waveform file. */
export const HEADER_BYTES = 24;

/** The coarsest level with at least one bucket for each pixel, or the finest. */
export function levelFor(levels: readonly Level[], samples: number, pixels: number): Level | null {
  const coarsestFirst = [...levels].sort((a, b) => b.samples_per_bucket - a.samples_per_bucket);
  return (
    coarsestFirst.find(({ samples_per_bucket }) => samples / samples_per_bucket >= pixels) ??
    coarsestFirst.at(-1) ??
    null
  );
}

/** The audio sample at the start of a frame. */
export function sampleAt(frame: number, rate: FrameRate, sampleRate: number): number {
  return Math.round((frame * rate.den * sampleRate) / rate.num);
}

/** Minimum and maximum of all channels, from -1 to 1, for each pixel column. */
export function peaksPerPixel(
  data: Int8Array,
  channels: number,
  perBucket: number,
  first: number,
  last: number,
  pixels: number,
): Float32Array {
  const columns = new Float32Array(pixels * 2);
  const buckets = Math.floor(data.length / (2 * channels));
  const step = (last - first) / pixels / perBucket;
  for (let column = 0; column < pixels; column += 1) {
    const begin = Math.floor(first / perBucket + column * step);
    const end = Math.min(buckets, Math.max(begin + 1, Math.floor(first / perBucket + (column + 1) * step)));
    let low = 0;
    let high = 0;
    for (let bucket = Math.max(0, begin); bucket < end; bucket += 1) {
      for (let channel = 0; channel < channels; channel += 1) {
        const at = (bucket * channels + channel) * 2;
        low = Math.min(low, data[at] ?? 0);
        high = Math.max(high, data[at + 1] ?? 0);
      }
    }
    columns[column * 2] = low / 128;
    columns[column * 2 + 1] = high / 127;
  }
  return columns;
}

/** The height of a peak from -1 to 1 in the waveform (μ-law). On a linear scale, a mix that peaks at -20 dBFS looks flat. */
export function perceived(peak: number): number {
  return (Math.sign(peak) * Math.log1p(127 * Math.abs(peak))) / Math.log1p(127);
}
