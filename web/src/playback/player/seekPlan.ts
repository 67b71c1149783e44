// Pure: when to carry out a seek, so that scrubbing doesn't render a segment for every position that it passes.

/** A seek that follows the previous one sooner than this is part of a drag or a held key. */
export const SCRUB_PAUSE_MS = 200;
/** A target this close is in the current segment or next to it, which the player loads anyway. */
const NEAR_S = 2;

export interface SeekContext {
  /** Whether segments may have to be rendered first. */
  isOnDemand: boolean;
  /** Whether an earlier seek is unfinished. */
  isSeeking: boolean;
  /** Whether the element's position, which is the target of an unfinished seek, is buffered. */
  isPositionBuffered: boolean;
  isTargetBuffered: boolean;
  distanceS: number;
  sincePreviousMs: number;
}

export type SeekPlan = "now" | "after-seeked" | "after-pause";

export function planSeek(context: SeekContext): SeekPlan {
  const { isOnDemand, isSeeking, isPositionBuffered, isTargetBuffered } = context;
  if (isOnDemand && !isTargetBuffered && context.distanceS > NEAR_S)
    return context.sincePreviousMs < SCRUB_PAUSE_MS ? "after-pause" : "now";
  // An unfinished seek that waits for a render must not hold up a frame that is already there.
  if (isOnDemand && isTargetBuffered && !isPositionBuffered) return "now";
  return isSeeking ? "after-seeked" : "now";
}

/** hls.js treats a position up to a quarter of a second before buffered media as buffered. */
const LEAD_IN_S = 0.5;

/**
 * The position to visit before `seconds`, if that is just before one of the buffered `ranges`. Its segment would
 * otherwise never be loaded, and the browser would show the first buffered frame instead.
 */
export function leadIn(ranges: readonly (readonly [number, number])[], seconds: number): number | null {
  const next = ranges.find(([, end]) => seconds < end)?.[0];
  if (next === undefined || next <= seconds || next - seconds >= LEAD_IN_S || next < LEAD_IN_S) return null;
  const position = next - LEAD_IN_S;
  return ranges.some(([start, end]) => start <= position && position < end) ? null : position;
}
