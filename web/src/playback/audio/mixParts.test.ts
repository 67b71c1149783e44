import { expect, it } from "vitest";
import type { AudioTrack, Video } from "../../api/types";
import { mixParts } from "./mixParts";

type Selection = NonNullable<Video["audio_selection"]>;

const track = (label: string | null, channels = 1): AudioTrack => ({
  label,
  channels,
  codec: "pcm_s24le",
  language: null,
  sample_rate: 48_000,
});
const video = (audio_tracks: AudioTrack[], default_tracks: number[], rest: Partial<Selection> = {}) => ({
  audio_tracks,
  audio_selection: {
    default_tracks,
    reason: "",
    status: "applied",
    choice: { default: [], solo: [] },
    ...rest,
  } satisfies Selection,
});
const TRACKS = [track("Boom"), track("Lav"), track("Music", 2)];
const NAMES = ["Mix", "Boom", "Lav", "Music"];

it("finds the renditions of the default tracks", () => {
  expect(mixParts(NAMES, video(TRACKS, [0, 1, 2]))).toEqual([1, 2, 3]);
  expect(mixParts(NAMES, video(TRACKS, [0, 2]))).toEqual([1, 3]);
});

it("leaves out other mixes and languages", () => {
  const names = ["Mix", "Tracks 3, 4", "English", "English (4)", "French", "French (6)"];
  expect(
    mixParts(
      names,
      video(
        [null, null, null, null].map((label) => track(label)),
        [0, 1],
      ),
    ),
  ).toEqual([2, 3]);
});

it("leaves out soloed channels", () => {
  const choice = { default: [], solo: [{ track: 2, channel: 0 }] };
  expect(mixParts([...NAMES, "Track 3 channel 1"], video(TRACKS, [0, 1, 2], { choice }))).toEqual([1, 2, 3]);
});

it("uses unique names if a data track has no rendition", () => {
  const unnamed = [track(null), track(null), track(null)];
  expect(mixParts(["Mix", "Track 2", "Track 3"], video(unnamed, [1, 2]))).toEqual([1, 2]);
  const twins = [track("Lav"), track("Lav"), track("Boom"), track(null)];
  expect(mixParts(["Mix", "Lav", "Lav (3)", "Boom"], video(twins, [1, 2]))).toEqual([]);
});

it("finds no parts in a track that is labelled as a mix", () => {
  expect(mixParts(NAMES, video([track("Mix", 2), ...TRACKS], [0]))).toEqual([]);
});

it("finds no parts if any of them is uncertain", () => {
  const choice = {
    default: [
      { track: 0, channel: null },
      { track: 2, channel: 1 },
    ],
    solo: [],
  };
  expect(mixParts(NAMES, video(TRACKS, [0, 2], { choice }))).toEqual([]);
  expect(mixParts(NAMES, video(TRACKS, [0, 1], { status: "rendering" }))).toEqual([]);
  expect(mixParts(NAMES.slice(0, 3), video(TRACKS, [0, 1, 2]))).toEqual([]);
  expect(mixParts(NAMES, { audio_tracks: TRACKS, audio_selection: null })).toEqual([]);
});
