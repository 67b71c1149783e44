import { expect, it } from "vitest";
import { ALL_ON, heardTracks, switched } from "./tracks";

const named = (...names: string[]) => names.map((name) => ({ name }));
const MICROPHONES = named("Mix", "Boom", "Lav Anna", "Lav Ben");

it("plays the mix while all tracks are on", () => {
  expect(heardTracks(MICROPHONES, ALL_ON)).toEqual([0]);
  expect(heardTracks(named("Sound"), ALL_ON)).toEqual([0]);
  expect(heardTracks(named("English", "French"), ALL_ON)).toEqual([0]);
});

it("plays soloed tracks, and all but the muted ones", () => {
  const boom = switched(ALL_ON, "solo", 1);
  expect(heardTracks(MICROPHONES, boom)).toEqual([1]);
  expect(heardTracks(MICROPHONES, switched(boom, "solo", 3))).toEqual([1, 3]);
  expect(heardTracks(MICROPHONES, switched(ALL_ON, "muted", 1))).toEqual([2, 3]);
  expect(heardTracks(MICROPHONES, switched(boom, "muted", 1))).toEqual([]);
  expect(heardTracks(MICROPHONES, switched(boom, "solo", 1))).toEqual([0]);
});

it("plays the sound of the camera only if it is soloed", () => {
  const synced = [...MICROPHONES, { name: "Camera", isCamera: true }];
  expect(heardTracks(synced, ALL_ON)).toEqual([0]);
  expect(heardTracks(synced, switched(ALL_ON, "muted", 1))).toEqual([2, 3]);
  expect(heardTracks(synced, switched(ALL_ON, "solo", 4))).toEqual([4]);
  expect(heardTracks([{ name: "Sound" }, { name: "Camera", isCamera: true }], ALL_ON)).toEqual([0]);
});

it("plays one of several languages", () => {
  expect(heardTracks(named("English", "French"), switched(ALL_ON, "solo", 1))).toEqual([1]);
});
