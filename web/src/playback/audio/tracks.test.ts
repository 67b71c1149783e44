import { expect, it } from "vitest";
import { ALL_ON, heardTracks, switched } from "./tracks";

const MICROPHONES = [1, 2, 3];

it("plays the mix while all tracks are on", () => {
  expect(heardTracks(MICROPHONES, ALL_ON)).toEqual([0]);
  expect(heardTracks([], ALL_ON)).toEqual([0]);
});

it("plays soloed tracks, and all but the muted ones", () => {
  const boom = switched(ALL_ON, "solo", 1);
  expect(heardTracks(MICROPHONES, boom)).toEqual([1]);
  expect(heardTracks(MICROPHONES, switched(boom, "solo", 3))).toEqual([1, 3]);
  expect(heardTracks(MICROPHONES, switched(ALL_ON, "muted", 1))).toEqual([2, 3]);
  expect(heardTracks(MICROPHONES, switched(boom, "muted", 1))).toEqual([]);
  expect(heardTracks(MICROPHONES, switched(boom, "solo", 1))).toEqual([0]);
});

it("plays a rendition outside the mix only if it is soloed", () => {
  const other = switched(ALL_ON, "solo", 1);
  expect(heardTracks([2, 3], switched(ALL_ON, "muted", 2))).toEqual([3]);
  expect(heardTracks([2, 3], switched(ALL_ON, "muted", 1))).toEqual([0]);
  expect(heardTracks([2, 3], other)).toEqual([1]);
  expect(heardTracks([2, 3], switched(other, "solo", 2))).toEqual([1, 2]);
});

it("plays no other rendition if the parts of the mix are unknown", () => {
  expect(heardTracks([], switched(ALL_ON, "muted", 1))).toEqual([0]);
  expect(heardTracks([], switched(ALL_ON, "muted", 0))).toEqual([]);
});

it("plays one of several languages", () => {
  expect(heardTracks([], switched(ALL_ON, "solo", 1))).toEqual([1]);
});
