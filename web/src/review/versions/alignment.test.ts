import { expect, test } from "vitest";
import { carriedOffset, frameBeside, speedToFollow } from "./alignment";

const side = (num: number, frames: number, den = 1) => ({ rate: { num, den }, frames });

test("frames stand beside each other at equal and at different rates", () => {
  const check = (frame: number, offset: number, beside: number, other = side(25, 200)) =>
    expect(frameBeside(frame, side(25, 200), other, offset)).toBe(beside);
  check(40, 0, 40);
  check(40, -12, 28);
  check(5, -12, 0);
  check(199, 12, 199);
  check(150, 0, 99, side(25, 100));
  check(40, 0, 81, side(50, 400));
  check(40, 2, 83, side(50, 400));
  check(25, 0, 24, side(24_000, 400, 1001));
});

test("a version that lags plays faster, and jumps if it lags much", () => {
  expect([speedToFollow(0, 2), speedToFollow(0.05, 1), speedToFollow(-0.3, 1)]).toEqual([2, 1.05, 0.9]);
  expect([speedToFollow(0.5, 1), speedToFollow(-3, 1)]).toEqual([null, null]);
});

test("takes the offset from comments that were carried over, unless they disagree", () => {
  const at = (id: string, in_frame: number, carried_from: string | null = null, is_doubtful = false) => ({
    id,
    in_frame,
    carried_from,
    is_doubtful,
  });
  const older = [at("a", 168), at("b", 200)];
  const newer = [at("c", 144, "a"), at("d", 10, "b", true), at("e", 3)];
  expect(carriedOffset(newer, older)).toBe(24);
  expect(carriedOffset(older, newer)).toBe(-24);
  expect(carriedOffset([at("c", 144, "a"), at("d", 10, "b")], older)).toBe(0);
  expect(carriedOffset([], older)).toBe(0);
});
