import { expect, test } from "vitest";
import { linkedFrame } from "./linkedFrame";

test("a link opens at its frame, also if it selects a comment", () => {
  const searches = ["?frame=195", "?frame=195&comment=a", "?comment=a", "?frame=-1"];
  expect(searches.map(linkedFrame)).toEqual([195, 195, 0, 0]);
});
