import { expect, it } from "vitest";
import type { Video } from "../../api/types";
import { hasLabel, labelRequest, parseTags, withChange } from "./labels";

const video = { tags: ["Day 4"], bins: ["a"] } as unknown as Video;

it("ignores the case of tags, and does not add them twice", () => {
  expect(hasLabel(video, { kind: "tag", value: "DAY 4" })).toBe(true);
  expect(withChange(video, { kind: "tag", value: "day 4", add: true })).toBe(video);
  expect(withChange(video, { kind: "tag", value: "day 4", add: false }).tags).toEqual([]);
  expect(withChange(video, { kind: "tag", value: "B-roll", add: true }).tags).toEqual(["B-roll", "Day 4"]);
});

it("splits tags at commas", () => {
  expect(parseTags("boats, storm damage,, Boats ,")).toEqual(["boats", "storm damage"]);
});

it("adds a video to a bin and removes it", () => {
  expect(withChange(video, { kind: "bin", value: "b", add: true }).bins).toEqual(["a", "b"]);
  expect(withChange(video, { kind: "bin", value: "a", add: false }).bins).toEqual([]);
});

it("creates the request of a change", () => {
  expect(labelRequest(["1"], { kind: "bin", value: "a", add: false })).toEqual({
    videos: ["1"],
    remove_bins: ["a"],
  });
  expect(labelRequest(["1"], { kind: "tag", value: "x", add: true })).toEqual({
    videos: ["1"],
    add_tags: ["x"],
  });
});
