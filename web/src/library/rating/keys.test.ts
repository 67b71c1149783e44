import { expect, it } from "vitest";
import { ratingOfKey } from "./keys";

it.each([
  ["0", "Digit0", false, 0],
  ["5", "Numpad5", false, 5],
  ["é", "Digit2", false, 2],
  ["2", "Digit2", true, null],
  ["6", "Digit6", false, null],
  ["End", "Numpad1", false, null],
])("reads %s at %s (Shift: %s) as %s", (key, code, shiftKey, rating) => {
  expect(ratingOfKey({ key, code, shiftKey })).toBe(rating);
});
