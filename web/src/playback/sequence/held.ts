// Pure: the frames of a sequence that hold the previous one, because their file is missing or can't be shown.

import type { FrameStatus } from "../../api/types";

export interface HeldTexts {
  missingFrame: (number: number) => string;
  badFrame: (number: number) => string;
}

/** The notice for a frame number; empty if the frame is shown. */
export function heldNotice({ missing, bad }: FrameStatus, number: number, texts: HeldTexts): string {
  if (missing.some(({ first, last }) => first <= number && number <= last)) return texts.missingFrame(number);
  return bad.some((frame) => frame.number === number) ? texts.badFrame(number) : "";
}

/** An SVG path with a box for each range, in which x counts frames from the number `origin`. */
export function rangesPath(ranges: readonly { first: number; last: number }[], origin: number): string {
  return ranges
    .map(({ first, last }) => `M${first - origin} 0H${last + 1 - origin}V1H${first - origin}Z`)
    .join("");
}
