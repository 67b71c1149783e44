import { expect, it } from "vitest";
import { isFastScroll } from "./fastScroll";

it("tells fast scrolling from slow", () => {
  expect(isFastScroll(180, 16, 900)).toBe(true);
  expect(isFastScroll(-180, 16, 900)).toBe(true);
  expect(isFastScroll(30, 16, 900)).toBe(false);
});

it("does not defer images after a jump", () => {
  expect(isFastScroll(2_000_000, Infinity, 900)).toBe(false);
  expect(isFastScroll(2_000_000, 500, 900)).toBe(false);
});
