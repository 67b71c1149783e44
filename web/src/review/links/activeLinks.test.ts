import { expect, test } from "vitest";
import { isActiveFor } from "./activeLinks";

test("an open link is active for the videos in its string-outs", () => {
  const link = {
    is_open: true,
    items: [{ video: "a", bin: null, clip: null, newest_of: null }],
    stringouts: ["selects"],
  };
  expect(isActiveFor(link, ["a"], [])).toBe(true);
  expect(isActiveFor(link, ["b"], [{ id: "selects" }])).toBe(true);
  expect(isActiveFor(link, ["b"], [{ id: "other" }])).toBe(false);
  expect(isActiveFor({ ...link, is_open: false }, ["b"], [{ id: "selects" }])).toBe(false);
});
