import { expect, it } from "vitest";
import type { Marker, StringoutSource } from "../../api/types";
import { applyEdit, inverseOf, trimChange, withNewIds, type Edit } from "./edits";
import {
  carriedFrame,
  conformedFrames,
  durationLabel,
  indexAt,
  offsetOf,
  placeComments,
  sourceFrame,
  sourceView,
  type Timeline,
} from "./timeline";

const fps = (num: number, den = 1) => ({ num, den });
const source = (in_frame: number, out_frame: number, frame_rate = fps(25)) =>
  ({
    video_id: "a",
    name: "a.mov",
    filename: "a.mov",
    video_frames: 100,
    audio_track: "default",
    follow_newest: false,
    in_frame,
    out_frame,
    frame_rate,
  }) as StringoutSource;

/** 10 frames at 25 fps, 20 frames at 50 fps, a gap and a whole video. */
const TIMELINE: Timeline = {
  frame_rate: fps(25),
  duration_frames: 125,
  items: [
    { id: 1, start_frame: 0, duration_frames: 10, source: source(10, 20) },
    { id: 2, start_frame: 10, duration_frames: 10, source: { ...source(40, 60, fps(50)), video_id: "b" } },
    { id: 3, start_frame: 20, duration_frames: 5, source: null },
    { id: 4, start_frame: 25, duration_frames: 100, source: source(0, 100) },
  ],
};

it("trims a still by changing its duration, and restores it with that duration", () => {
  const still = { ...source(0, 1, fps(1)), video_frames: 1, hold_frames: 125 };
  const timeline = { ...TIMELINE, items: [{ id: 1, start_frame: 0, duration_frames: 125, source: still }] };
  const trimmed = (edge: "in" | "out", frame: number) =>
    applyEdit(timeline, { kind: "change", ids: [1], change: trimChange(still, edge, frame) }).duration_frames;
  expect([trimmed("in", 25), trimmed("in", -25), trimmed("out", 49)]).toEqual([100, 150, 50]);
  expect(sourceFrame(still, fps(25), 124)).toBe(0);
  expect(inverseOf(timeline, { kind: "remove", ids: [1] })).toMatchObject({ items: [{ hold_frames: 125 }] });
});

it("drops and repeats the same frames as the node", () => {
  const shown = (item: StringoutSource, rate: number) =>
    Array.from({ length: conformedFrames(item, fps(rate)) }, (_, at) => sourceFrame(item, fps(rate), at));
  expect(shown(source(10, 16, fps(50)), 25)).toEqual([10, 12, 14]);
  expect(shown(source(10, 14, fps(24)), 30)).toEqual([10, 10, 11, 12, 13]);
  expect(shown(source(10, 11, fps(120_000, 1001)), 24)).toEqual([10]);
});

it("maps every shown source frame back to an offset that shows it", () => {
  const rates = [fps(12), fps(24_000, 1001), fps(25), fps(30_000, 1001), fps(50)];
  for (const item of rates.map((rate) => source(7, 60, rate)))
    for (const rate of rates)
      for (let at = 0; at < conformedFrames(item, rate); at += 1) {
        const frame = sourceFrame(item, rate, at);
        expect(sourceFrame(item, rate, offsetOf(item, rate, frame))).toBe(frame);
      }
});

it("finds the item at a frame", () => {
  expect([0, 9, 10, 24, 25, 999].map((frame) => indexAt(TIMELINE.items, frame))).toEqual([0, 0, 1, 2, 3, 3]);
});

it("keeps the playhead on its source frame through edits", () => {
  const after = (edit: Edit) => carriedFrame(TIMELINE, applyEdit(TIMELINE, edit), 14);
  expect(after({ kind: "move", ids: [2], before: 1 })).toBe(4);
  expect(after({ kind: "change", ids: [2], change: { in_frame: 44 } })).toBe(12);
  expect(after({ kind: "change", ids: [2], change: { out_frame: 44 } })).toBe(11);
  expect(after({ kind: "remove", ids: [2] })).toBe(10);
  expect(after({ kind: "remove", ids: [1, 2, 3, 4] })).toBe(0);
});

it("places a comment in every item that shows its frames", () => {
  const comment = (id: string, in_frame: number, out_frame: number) =>
    ({ id, in_frame, out_frame }) as Marker;
  const comments = new Map([
    ["a", [comment("x", 5, 12), comment("y", 20, 21)]],
    ["b", [comment("z", 43, 44)]],
  ]);
  const placed = placeComments(TIMELINE, comments).map(
    ({ id, in_frame, out_frame }) => `${id} ${in_frame}-${out_frame}`,
  );
  expect(placed).toEqual(["1:x 0-2", "2:z 12-13", "4:x 30-37", "4:y 45-46"]);
});

it.each<Edit>([
  { kind: "move", ids: [2, 3], before: null },
  { kind: "move", ids: [4], before: 1 },
  { kind: "change", ids: [1], change: { in_frame: 0, name: "Wide" } },
])("applies %j idempotently, and undoes it", (edit) => {
  const edited = applyEdit(TIMELINE, edit);
  expect(edited).not.toEqual(TIMELINE);
  expect(applyEdit(edited, edit)).toEqual(edited);
  expect(applyEdit(edited, inverseOf(TIMELINE, edit) as Edit)).toEqual(TIMELINE);
});

it("restores removed items, except for gaps", () => {
  expect(inverseOf(TIMELINE, { kind: "remove", ids: [3] })).toBeNull();
  expect(inverseOf(TIMELINE, { kind: "remove", ids: [2, 3, 4] })).toEqual({
    kind: "restore",
    ids: [2, 4],
    before: null,
    items: [
      { video: "b", in_frame: 40, out_frame: 60, follow_newest: false },
      { video: "a", follow_newest: false },
    ],
  });
  expect(withNewIds({ kind: "move", ids: [1, 2], before: 4 }, new Map().set(2, 5).set(4, 6))).toEqual({
    kind: "move",
    ids: [1, 5],
    before: 6,
  });
});

it("places a waveform by time, whatever the source's frame rate", () => {
  const view = (rate: number, from: number, to: number) =>
    sourceView(source(40, 60, fps(rate)), fps(25), { from, to });
  expect(view(25, 2, 10)).toEqual({ from: 42, to: 50 });
  expect(view(50, 2, 10)).toEqual({ from: 44, to: 60 });
  // An edge is being dragged outwards.
  expect(view(10, -5, 51)).toEqual({ from: 38, to: 60.4 });
});

it("counts durations from zero, in the string-out's kind of timecode", () => {
  const label = (start_timecode: string) =>
    durationLabel({ frame_rate: fps(30_000, 1001), start_timecode }, 1800);
  expect([label("01:00:00:00"), label("01:00:00;00")]).toEqual(["00:01:00:00", "00:01:00;02"]);
});
