import { expect, it } from "vitest";
import {
  editPoint,
  isAtEnd,
  markedAround,
  marksAround,
  nameFor,
  neighbour,
  rangeOf,
  trimmed,
  UNMARKED,
  withIn,
  withOut,
} from "./marks";

it("includes the frames at which I and O were pressed", () => {
  const marks = withOut(withIn(UNMARKED, 10), 19);
  expect(rangeOf(marks, 100)).toEqual({ in: 10, out: 20 });
  expect(rangeOf(withOut(withIn(UNMARKED, 7), 7), 100)).toEqual({ in: 7, out: 8 });
});

it("clears the other mark when they would cross", () => {
  const marks = withOut(withIn(UNMARKED, 10), 19);
  expect(withIn(marks, 20)).toEqual({ in: 20, out: null });
  expect(withIn(marks, 19)).toEqual({ in: 19, out: 20 });
  expect(withOut(marks, 9)).toEqual({ in: null, out: 10 });
});

it("extends to the start or end of the video without a mark", () => {
  expect(rangeOf(UNMARKED, 100)).toBeNull();
  expect(rangeOf({ in: 40, out: null }, 100)).toEqual({ in: 40, out: 100 });
  expect(rangeOf({ in: null, out: 40 }, 100)).toEqual({ in: 0, out: 40 });
  expect(rangeOf({ in: 5, out: 140 }, 100)).toEqual({ in: 5, out: 100 });
});

it("ends with its last frame", () => {
  const range = { in: 10, out: 20 };
  expect([10, 18, 19, 20].map((frame) => isAtEnd(frame, range))).toEqual([false, false, true, true]);
});

it("suggests an unused name", () => {
  expect(nameFor("A001_C003.mov", [])).toBe("A001_C003 01");
  expect(nameFor("a.b.mp4", [{ name: "a.b 02" }])).toBe("a.b 03");
  expect(nameFor(".hidden", [])).toBe(".hidden 01");
});

it("goes to the next and previous subclip", () => {
  const clips = [
    { id: "a", in_frame: 0, out_frame: 70 },
    { id: "b", in_frame: 50, out_frame: 60 },
    { id: "c", in_frame: 80, out_frame: 90 },
  ];
  const to = (chosen: string | null, frame: number, by: 1 | -1) => neighbour(clips, chosen, frame, by)?.id;
  expect([to("a", 0, 1), to("c", 85, 1), to("b", 55, -1)]).toEqual(["b", undefined, "a"]);
  // Outside the chosen subclip, the current frame counts.
  expect([to("c", 0, 1), to("a", 75, -1)]).toEqual(["b", "b"]);
  expect([to(null, 60, 1), to(null, 60, -1), to(null, 0, -1)]).toEqual(["c", "b", undefined]);
});

it("goes to the nearest subclip in any order of the list", () => {
  const clip = (id: string, in_frame: number) => ({ id, in_frame, out_frame: in_frame + 10 });
  const clips = [clip("c", 300), clip("a", 100), clip("b", 200)];
  expect(neighbour(clips, null, 50, 1)?.id).toBe("a");
  expect(neighbour(clips, null, 400, -1)?.id).toBe("c");
  expect(neighbour(clips, "a", 105, 1)?.id).toBe("b");
});

it("goes from edit point to edit point", () => {
  const clips = [{ in_frame: 20, out_frame: 40 }];
  const from = (frame: number, by: 1 | -1) => editPoint(clips, { in: 60, out: null }, 100, frame, by);
  expect([0, 20, 39, 60, 99].map((frame) => from(frame, 1))).toEqual([20, 39, 60, 99, null]);
  expect([99, 50, 30, 0].map((frame) => from(frame, -1))).toEqual([60, 39, 20, null]);
});

it("marks the shortest subclip at a frame, or the whole video", () => {
  const clips = [
    { in_frame: 0, out_frame: 50 },
    { in_frame: 20, out_frame: 30 },
  ];
  expect(marksAround(clips, 25, 100)).toEqual({ in: 20, out: 30 });
  expect(marksAround(clips, 10, 100)).toEqual({ in: 0, out: 50 });
  expect(marksAround(clips, 70, 100)).toEqual({ in: 0, out: 100 });
});

it("trims a subclip, but never to nothing", () => {
  const clip = { in_frame: 20, out_frame: 30 };
  expect(trimmed(clip, "in", 25)).toEqual({ in: 25, out: 30 });
  expect(trimmed(clip, "out", 25)).toEqual({ in: 20, out: 26 });
  expect(trimmed(clip, "in", 30)).toBeNull();
  expect(trimmed(clip, "out", 19)).toBeNull();
});

it("uses the marked range for a comment only while the playhead is inside it", () => {
  const marks = { in: 50, out: 101 };
  expect([49, 50, 100, 101].map((frame) => markedAround(marks, frame))).toEqual([null, marks, marks, null]);
  expect(markedAround({ in: 50, out: null }, 60)).toBeNull();
});
