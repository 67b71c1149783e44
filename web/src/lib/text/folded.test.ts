import { expect, it } from "vitest";
import { folded } from "./folded";

it("folds names like the node", () => {
  const same = (one: string, other: string) => folded(one) === folded(other);
  expect(same("CAF\u00c9.mov", "cafe\u0301.mov")).toBe(true);
  expect(same("\u2764\ufe0f", "\u2764")).toBe(true);
  expect(same("ΟΔΟΣ", "οδοσ")).toBe(true);
  expect(same("\ufb01lm", "film")).toBe(false);
});
