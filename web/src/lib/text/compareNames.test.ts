import { expect, it } from "vitest";
import { compareNames } from "./compareNames";

it("sorts names like the API", () => {
  const numbers = ["0", "1", "1.mov", "2", "003", "10", "99999999", "100000000", "1".repeat(300)];
  const names = ["9", "10", "Ärger", "b", "Reel.mov", ...numbers.map((number) => `reel${number}`), "reels"];
  expect(names.toReversed().sort(compareNames)).toEqual(names);
  expect(compareNames("Café 007", "cafe 7")).toBe(0);
});
