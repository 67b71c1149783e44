import { expect, it } from "vitest";
import { cellAt, cellNear, hasFrame } from "./sprites";

const cells = [12, 37, 62].map((frame, index) => ({
  frame,
  start_ms: index * 1000,
  end_ms: index * 1000 + 1000,
  sheet: 0,
  x: index * 192,
  y: 0,
}));

it("finds the thumbnail at a fraction of the duration", () => {
  expect([0, 0.3, 0.34, 0.99, 1, 2, -1].map((position) => cellAt({ cells }, position)?.frame)).toEqual([
    12, 12, 37, 62, 62, 62, 12,
  ]);
  expect(cellAt({ cells: [] }, 0.5)).toBeNull();
});

it("finds the thumbnail nearest to a frame", () => {
  expect([0, 12, 24, 25, 36, 50, 1000].map((frame) => cellNear({ cells }, frame)?.frame)).toEqual([
    12, 12, 12, 37, 37, 62, 62,
  ]);
  expect(cellNear({ cells: [] }, 3)).toBeNull();
});

it("has no thumbnail for frames that are not rendered yet", () => {
  const rate = { num: 25, den: 1 };
  expect([0, 74, 75, 1000].map((at) => hasFrame({ cells }, at, rate))).toEqual([true, true, false, false]);
  expect(hasFrame({ cells: [] }, 0, rate)).toBe(false);
});
