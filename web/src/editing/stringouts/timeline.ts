// Pure: maps between timeline frames and source frames. Must agree with `Conform` in the protocol crate.

import type { FrameRate, Marker, Stringout, StringoutItem, StringoutSource } from "../../api/types";
import { durationTimecode } from "../../playback/timecode";
import type { View } from "../../playback/timeline/zoom";

export type Timeline = Pick<Stringout, "items" | "frame_rate" | "duration_frames">;
type SourceRange = Pick<StringoutSource, "in_frame" | "out_frame" | "frame_rate" | "hold_frames">;

export const clamp = (value: number, min: number, max: number): number => Math.max(min, Math.min(max, value));

/** Source frames per timeline frame, as a fraction. */
function ratio({ frame_rate }: SourceRange, rate: FrameRate): [bigint, bigint] {
  return [BigInt(frame_rate.num) * BigInt(rate.den), BigInt(frame_rate.den) * BigInt(rate.num)];
}

/** The duration in timeline frames. */
export function conformedFrames(source: SourceRange, rate: FrameRate): number {
  if (source.hold_frames) return source.hold_frames;
  const [num, den] = ratio(source, rate);
  return Math.max(1, Number((BigInt(source.out_frame - source.in_frame) * den + num / 2n) / num));
}

/** The source frame that is shown `offset` timeline frames after the item's start. */
export function sourceFrame(source: SourceRange, rate: FrameRate, offset: number): number {
  const [num, den] = ratio(source, rate);
  return clamp(source.in_frame + Number((BigInt(offset) * num) / den), source.in_frame, source.out_frame - 1);
}

/** The first offset that shows a source frame. A dropped frame maps to the next offset. */
export function offsetOf(source: SourceRange, rate: FrameRate, frame: number): number {
  const [num, den] = ratio(source, rate);
  const offset = Number((BigInt(frame - source.in_frame) * den + num - 1n) / num);
  return clamp(offset, 0, conformedFrames(source, rate) - 1);
}

/** Converts offsets from the item's start to fractional source frames. They can lie outside the item. */
export function sourceView(source: SourceRange, rate: FrameRate, { from, to }: View): View {
  const [num, den] = ratio(source, rate);
  const at = (offset: number): number => source.in_frame + (offset * Number(num)) / Number(den);
  return { from: at(from), to: at(to) };
}

/** A duration as a timecode. It is drop-frame only if the string-out's timecode is. */
export function durationLabel(
  { frame_rate, start_timecode }: Pick<Stringout, "frame_rate" | "start_timecode">,
  frames: number,
): string {
  return durationTimecode(frames, frame_rate, start_timecode);
}

/** The first timeline frame after an item. */
export const endOf = (item: StringoutItem): number => item.start_frame + item.duration_frames;

/** The index of the item at a timeline frame. */
export function indexAt(items: readonly StringoutItem[], frame: number): number {
  let [low, high] = [0, items.length - 1];
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((items[middle]?.start_frame ?? 0) <= frame) low = middle;
    else high = middle - 1;
  }
  return low;
}

/** The playhead after an edit. It stays on its item's source frame, or moves to the next item that is left. */
export function carriedFrame(old: Timeline, next: Timeline, frame: number): number {
  const index = indexAt(old.items, frame);
  const before = old.items[index];
  if (!before) return 0;
  const kept = new Map(next.items.map((item) => [item.id, item]));
  const after = kept.get(before.id);
  if (!after) {
    const following = old.items.slice(index).find(({ id }) => kept.has(id));
    return (following ? kept.get(following.id) : next.items.at(-1))?.start_frame ?? 0;
  }
  const offset = Math.min(frame - before.start_frame, after.duration_frames - 1);
  if (!before.source || before.source.video_id !== after.source?.video_id) return after.start_frame + offset;
  const shown = sourceFrame(before.source, old.frame_rate, frame - before.start_frame);
  // A repeated frame has several offsets.
  const isSame = sourceFrame(after.source, next.frame_rate, offset) === shown;
  return after.start_frame + (isSame ? offset : offsetOf(after.source, next.frame_rate, shown));
}

/** A comment at its timeline frames. It appears once for each item that shows it, so `id` includes the item's. */
export interface PlacedComment extends Marker {
  original: Marker;
}

/** `comments` has the comments of each video. */
export function placeComments(
  timeline: Timeline,
  comments: ReadonlyMap<string, readonly Marker[]>,
): PlacedComment[] {
  return timeline.items.flatMap(({ id, start_frame, source }) => {
    if (!source) return [];
    const place = (frame: number) => start_frame + offsetOf(source, timeline.frame_rate, frame);
    return (comments.get(source.video_id) ?? [])
      .filter(({ in_frame, out_frame }) => out_frame > source.in_frame && in_frame < source.out_frame)
      .map((original) => ({
        ...original,
        original,
        id: `${id}:${original.id}`,
        in_frame: place(original.in_frame),
        out_frame: place(original.out_frame - 1) + 1,
      }));
  });
}
