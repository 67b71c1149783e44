// Pure: watching together. Where the one who leads is now, and how a follower gets there.

import type { FrameRate } from "../../api/types";
import type { Leading } from "../types";

/** A larger distance is closed by a seek, a smaller one by playing a little faster or slower. */
const SEEK_MS = 500;
/** Smaller than what anybody hears between two devices in one room. */
const CLOSE_MS = 30;
const CATCH_UP = 0.05;

/**
 * The difference between the clocks of the node and of this device. An answer arrives after it was written, so the
 * largest difference of all answers is the best.
 */
export function clockOffset(known: number | null, { now }: Pick<Leading, "now">, receivedMs: number): number {
  return Math.max(known ?? Number.NEGATIVE_INFINITY, Date.parse(now) - receivedMs);
}

/** The frame that the one who leads sees at this time of the node. */
export function ledFrame(leading: Leading, nodeMs: number, rate: FrameRate, last: number): number {
  if (!leading.is_playing) return Math.min(leading.frame, last);
  const passedMs = Math.max(0, nodeMs - Date.parse(leading.at));
  return Math.min(last, leading.frame + Math.floor((passedMs * rate.num) / (rate.den * 1000)));
}

/** What a follower who plays has to do to be at `target`: jump, or play at another speed. */
export function correction(frame: number, target: number, rate: FrameRate): "seek" | number {
  const aheadMs = ((frame - target) * rate.den * 1000) / rate.num;
  if (Math.abs(aheadMs) > SEEK_MS) return "seek";
  if (Math.abs(aheadMs) <= Math.max(CLOSE_MS, (rate.den * 1000) / rate.num)) return 1;
  return aheadMs > 0 ? 1 - CATCH_UP : 1 + CATCH_UP;
}

/** Sends at most once in `everyMs`, and always the last value. */
export class Pace<T> {
  private next: { value: T } | null = null;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly everyMs: number,
    private readonly send: (value: T) => void,
  ) {}

  push(value: T) {
    this.next = { value };
    if (this.timer === undefined) this.flush();
  }

  /** Sends what waits, now. */
  flush = () => {
    clearTimeout(this.timer);
    this.timer = undefined;
    const due = this.next;
    if (!due) return;
    this.next = null;
    this.timer = setTimeout(this.flush, this.everyMs);
    this.send(due.value);
  };
}
