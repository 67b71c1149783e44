// Pure: the ticks of the timeline's ruler, at round source timecodes or frame numbers.

import type { FrameRate } from "../../api/types";
import { formatTimecode, nominalRate, parseTimecode } from "../timecode";
import type { View } from "./zoom";

export interface Tick {
  frame: number;
  /** `null` for a minor tick. */
  label: string | null;
}

export interface Scale {
  rate: FrameRate;
  startTimecode: string | null;
  /** The first frame number of an image sequence. */
  first: number | undefined;
}

/** Room for a timecode and a gap. */
const LABEL_PX = 96;
const MINOR_PX = 10;
const FRAME_STEPS = [1, 2, 5, 6, 10, 12, 15, 25, 30];
const SECOND_STEPS = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 86_400];
const NUMBER_STEPS = [1, 10, 100, 1000, 10_000, 100_000].flatMap((unit) => [unit, 2 * unit, 5 * unit]);

export function ticks({ from, to }: View, width: number, { rate, startTimecode, first }: Scale): Tick[] {
  const nominal = nominalRate(rate);
  const isTimecode = first === undefined;
  const start = startTimecode === null ? null : parseTimecode(startTimecode, rate);
  const origin = first ?? start?.frame ?? 0;
  const drop = isTimecode && (start?.drop ?? false);
  const steps = isTimecode
    ? [...FRAME_STEPS.filter((step) => nominal % step === 0), ...SECOND_STEPS.map((step) => step * nominal)]
    : NUMBER_STEPS;
  const fits = (step: number, pixels: number) => step > 0 && step * width >= pixels * (to - from);
  const major = steps.find((step) => fits(step, LABEL_PX));
  if (major === undefined) return [];
  const minor = steps.find((step) => major % step === 0 && fits(step, MINOR_PX)) ?? major;
  const found: Tick[] = [];
  // `count` includes the numbers that drop-frame timecode skips, so it is never less than the frame.
  for (let count = Math.floor((origin + from) / minor) * minor; ; count += minor) {
    const absolute = drop ? withoutDropped(count, nominal) : count;
    const frame = absolute - origin;
    if (frame >= to) return found;
    if (frame < from || frame === found.at(-1)?.frame) continue;
    const text = isTimecode ? formatTimecode({ frame: absolute, drop }, rate) : String(absolute);
    found.push({ frame, label: count % major === 0 ? text : null });
  }
}

/** A skipped number, such as 00:01:00;00, gives the next one that exists. */
function withoutDropped(count: number, nominal: number): number {
  const dropped = nominal / 15;
  const minutes = Math.floor(count / (60 * nominal));
  const existing = minutes % 10 === 0 ? count : Math.max(count, minutes * 60 * nominal + dropped);
  return existing - dropped * (minutes - Math.floor(minutes / 10));
}
