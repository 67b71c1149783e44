import { expect, test } from "vitest";
import { initials } from "./initials";

test.each([
  ["Ana Sá", "AS"],
  ["Jean-Luc de la O’Brien", "JO"],
  ["kim@studio.example", "K"],
  ["kim.lee@studio.example", "KL"],
  ["𠮷田 élise", "𠮷É"],
  ["🎬", ""],
])("the initials of %s are %s", (name, expected) => {
  expect(initials(name)).toBe(expected);
});
