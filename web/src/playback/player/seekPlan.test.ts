import { expect, test } from "vitest";
import { leadIn, planSeek, type SeekContext } from "./seekPlan";

const FAR: SeekContext = {
  isOnDemand: true,
  isSeeking: false,
  isPositionBuffered: true,
  isTargetBuffered: false,
  distanceS: 600,
  sincePreviousMs: 5000,
};
const WAITING = { ...FAR, isSeeking: true, isPositionBuffered: false };

test("a single seek starts at once, even while another waits for a render", () => {
  expect(planSeek(FAR)).toBe("now");
  expect(planSeek(WAITING)).toBe("now");
});

test("scrubbing requests a missing segment only when it pauses", () => {
  expect(planSeek({ ...FAR, sincePreviousMs: 16 })).toBe("after-pause");
  expect(planSeek({ ...WAITING, sincePreviousMs: 16 })).toBe("after-pause");
});

test("scrubbing shows buffered frames without a delay", () => {
  expect(planSeek({ ...WAITING, sincePreviousMs: 16, isTargetBuffered: true })).toBe("now");
  expect(planSeek({ ...FAR, isSeeking: true, isTargetBuffered: true })).toBe("after-seeked");
});

test("a held arrow key keeps stepping at the end of the buffer", () => {
  const step = { sincePreviousMs: 30, distanceS: 0.04 };
  expect(planSeek({ ...FAR, ...step })).toBe("now");
  expect(planSeek({ ...WAITING, ...step })).toBe("after-seeked");
});

test("a finished video seeks as fast as the browser can", () => {
  const scrub = { isOnDemand: false, sincePreviousMs: 16 };
  expect(planSeek({ ...FAR, ...scrub })).toBe("now");
  expect(planSeek({ ...WAITING, ...scrub })).toBe("after-seeked");
});

test("a frame just before the buffer is reached through an earlier position", () => {
  expect(leadIn([[10, 14]], 9.98)).toBe(9.5);
  expect(leadIn([[10, 14]], 9)).toBeNull();
  expect(leadIn([[10, 14]], 10.02)).toBeNull();
  expect(leadIn([[0.04, 6]], 0.02)).toBeNull();
});

test("a gap that remains after the earlier position has loaded causes no loop", () => {
  const ranges = [
    [8, 9.96],
    [10, 14],
  ] as const;
  expect(leadIn(ranges, 9.98)).toBeNull();
});
