// Pure: which moment of one version belongs to a moment of another one.

import type { FrameRate } from "../../api/types";
import { frameAt, middleOf } from "../../playback/timecode";

export interface Side {
  rate: FrameRate;
  frames: number;
}

/** The frame of `other` beside this frame; `offset` in frames of `other`. */
export function frameBeside(frame: number, of: Side, other: Side, offset: number): number {
  const isSameRate = of.rate.num * other.rate.den === other.rate.num * of.rate.den;
  const same = isSameRate ? frame : frameAt(middleOf(frame, of.rate), other.rate, Number.MAX_SAFE_INTEGER);
  return Math.max(0, Math.min(other.frames - 1, same + offset));
}

/** The speed of `other`, so that it stays in step; `null` if it is so far away that it has to jump. */
export function speedToFollow(lateSeconds: number, speed: number): number | null {
  if (Math.abs(lateSeconds) > 0.4) return null;
  // Up to a tenth faster or slower, which brings it back within a second or two.
  return speed * (1 + Math.max(-0.1, Math.min(0.1, lateSeconds)));
}
