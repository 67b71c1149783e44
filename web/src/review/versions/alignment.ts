// Pure: which moment of one version belongs to a moment of another one.

import type { FrameRate, Marker } from "../../api/types";
import { frameAt, middleOf } from "../../playback/timecode";

export interface Side {
  rate: FrameRate;
  frames: number;
}

export const isSameRate = (a: FrameRate, b: FrameRate) => a.num * b.den === b.num * a.den;

/** The frame of `other` beside this frame; `offset` in frames of `other`. */
export function frameBeside(frame: number, of: Side, other: Side, offset: number): number {
  const same = isSameRate(of.rate, other.rate)
    ? frame
    : frameAt(middleOf(frame, of.rate), other.rate, Number.MAX_SAFE_INTEGER);
  return Math.max(0, Math.min(other.frames - 1, same + offset));
}

type Comment = Pick<Marker, "id" | "in_frame" | "carried_from" | "is_doubtful">;

/** The offset of `other` according to the comments that were carried over between the two; 0 unless they all agree. */
export function carriedOffset(own: readonly Comment[], other: readonly Comment[]): number {
  const isCopy = (copy: Comment, source: Comment) => copy.carried_from === source.id && !copy.is_doubtful;
  const offsets = own.flatMap((here) =>
    other
      .filter((there) => isCopy(here, there) || isCopy(there, here))
      .map((there) => there.in_frame - here.in_frame),
  );
  const [first = 0] = offsets;
  return offsets.every((offset) => offset === first) ? first : 0;
}

/** The speed of `other`, so that it stays in step; `null` if it is so far away that it has to jump. */
export function speedToFollow(lateSeconds: number, speed: number): number | null {
  if (Math.abs(lateSeconds) > 0.4) return null;
  // Up to a tenth faster or slower, which brings it back within a second or two.
  return speed * (1 + Math.max(-0.1, Math.min(0.1, lateSeconds)));
}
