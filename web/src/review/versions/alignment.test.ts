import { expect, test } from "vitest";
import { frameBeside, speedToFollow } from "./alignment";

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
