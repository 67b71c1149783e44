import { expect, it } from "vitest";
import type { Video } from "../../api/types";
import { matches, NO_FILTER } from "../search/filter";
import { crumbsOf } from "./crumbs";

it("has a crumb for the card and for each folder", () => {
  expect(crumbsOf("Day 1/Interviews/", "Shoot")).toEqual([
    { name: "Shoot", folder: null },
    { name: "Day 1", folder: "Day 1" },
    { name: "Interviews", folder: "Day 1/Interviews" },
  ]);
  expect(crumbsOf("san", null)).toEqual([{ name: "san", folder: "san" }]);
});

it.each([
  ["a", "Day 10", true],
  ["a", "Day 10/Caf\u00e9/", true],
  ["a", "Day 1", false],
  ["b", "Day 10", false],
  [null, "Day 10", false],
])("filters by card %s and folder %s like the API", (card, folder, expected) => {
  const cards = [
    { card: "a", path: "Day 10/Cafe\u0301/1.mov" },
    { card: "b", path: "1.mov" },
  ];
  const video = { filename: "1.mov", cards } as Video;
  expect(matches(video, { ...NO_FILTER, card, folder })).toBe(expected);
});
