import { expect, test } from "vitest";
import type { Candidate, CutLine, CutMatch } from "../../api/types";
import {
  carriedOver,
  choicesForRepeats,
  chosenOf,
  countsOf,
  cutsOf,
  shownIn,
  withAll,
  withCandidate,
  withIncluded,
  withSuggestions,
  type Choices,
} from "./choices";
import { pullEventsOf } from "../pulls/timelineEvents";

const candidate = (video_id: string, in_frame = 10): Candidate => ({
  video_id,
  filename: `${video_id}.mov`,
  card: null,
  project_id: "p",
  in_frame,
  out_frame: in_frame + 25,
  in_frame_number: null,
  out_frame_number: null,
  start: "01:00:00:10",
  end: "01:00:01:10",
  reason: null,
  clip_id: null,
  hold_ms: null,
  transition_in_frames: 0,
  transition_out_frames: 0,
  missing_frames: 0,
  held_frames: 0,
});

const line = (match: CutMatch, ...candidates: Candidate[]): CutLine => ({
  line: 1,
  event: "001",
  repeated_by: [],
  name: null,
  media: "A001",
  start: "01:00:00:10",
  end: "01:00:01:10",
  match,
  reason: null,
  candidates,
  markers: [],
});

const LINES = [
  line("sure", candidate("a")),
  line("doubtful", candidate("b"), candidate("c", 60)),
  line("missing"),
  line("marker", candidate("a")),
  line("doubtful", candidate("d")),
];
const NONE: Choices = new Map();
const sent = (choices: Choices) => cutsOf(LINES, choices).map(({ index, cut }) => [index, cut.video_id]);

test("a doubtful line is never guessed", () => {
  expect(countsOf(LINES, NONE)).toEqual({ chosen: 2, open: 2 });
  expect(sent(NONE)).toEqual([
    [0, "a"],
    [3, "a"],
  ]);
});

test("what was chosen is sent, and what was left out is not", () => {
  const choices = withIncluded(withCandidate(NONE, 1, 1), 0, false);
  expect(countsOf(LINES, choices)).toEqual({ chosen: 2, open: 1 });
  expect(sent(choices)).toEqual([
    [1, "c"],
    [3, "a"],
  ]);
  expect(chosenOf(line("missing"), { candidate: 3, isIncluded: true })).toBeNull();
});

test("a view keeps the lines that were decided in it", () => {
  expect(shownIn("doubtful", LINES)).toEqual([1, 4]);
  expect(shownIn("missing", LINES)).toEqual([2]);
  expect(shownIn("all", LINES)).toEqual([0, 1, 2, 3, 4]);
  const made = new Map([
    [0, { outcome: "new" as const }],
    [3, { outcome: "failed" as const }],
  ]);
  expect(shownIn("failed", LINES, made)).toEqual([3]);
});

test("lines that are left out and included again keep their video, and open ones stay open", () => {
  const all = shownIn("all", LINES);
  const without = withAll(withCandidate(NONE, 1, 1), LINES, all, false);
  expect(countsOf(LINES, without)).toEqual({ chosen: 0, open: 1 });
  expect(sent(withAll(without, LINES, all, true))).toEqual([
    [0, "a"],
    [1, "c"],
    [3, "a"],
  ]);
});

test("the suggestions are taken only where nobody has decided", () => {
  const choices = withSuggestions(withIncluded(NONE, 4, false), LINES);
  expect(sent(choices).map(([index]) => index)).toEqual([0, 1, 3]);
});

test("a choice finds its video in a list that was read again", () => {
  const choices = withIncluded(withCandidate(withCandidate(NONE, 1, 1), 4, 0), 0, false);
  const again = LINES.with(1, line("doubtful", candidate("c", 60), candidate("b"))).with(4, line("missing"));
  expect(Object.fromEntries(carriedOver(choices, LINES, again))).toEqual({
    0: { candidate: 0, isIncluded: false },
    1: { candidate: 0, isIncluded: true },
  });
});

test("markers keep their distance to the in point on another video", () => {
  const marker = { in_frame: 12, out_frame: 13, colour: "red" as const, text: "Dust", author: "" };
  const marked = [{ ...line("doubtful", candidate("a"), candidate("b", 60)), markers: [marker] }];
  const frames = (choice: number) =>
    cutsOf(marked, withCandidate(NONE, 0, choice)).flatMap(({ cut }) =>
      cut.markers.map(({ in_frame }) => in_frame),
    );
  expect([frames(0), frames(1)]).toEqual([[12], [62]]);
});

test("nor is one with markers alone, if it is doubtful", () => {
  const reason = "Two videos have this name.";
  const lines = [
    { ...line("marker", candidate("a"), candidate("b")), reason },
    { ...line("marker"), reason },
  ];
  expect(countsOf(lines, NONE)).toEqual({ chosen: 0, open: 1 });
  expect([shownIn("doubtful", lines), shownIn("missing", lines)]).toEqual([[0], [1]]);
});

test("a line with markers alone makes no subclip", () => {
  expect(cutsOf(LINES, NONE).map(({ cut }) => cut.markers_only)).toEqual([false, true]);
});

test("deselecting an event keeps its repeat that has a transition", () => {
  const lines = [line("sure", { ...candidate("a"), out_frame: 45 }), line("sure", candidate("a"))];
  const choices = choicesForRepeats(withIncluded(NONE, 1, false), lines, [...lines, ...lines]);
  expect([...choices.keys()]).toEqual([1, 3]);
});

const pulled = (choices: Choices, unreadable_events = 0) =>
  pullEventsOf(
    { format: "edl", title: null, frame_rate: null, lines: LINES, remarks: [], unreadable_events },
    choices,
  );

test("a pull sends unmatched and unreviewed events without a video, and no markers", () => {
  expect(pulled(NONE).map(({ video_id }) => video_id)).toEqual(["a", undefined, undefined, undefined]);
});

test("a pull has the user's choices, and leaves out deselected events", () => {
  const choices = withIncluded(withIncluded(withCandidate(NONE, 1, 1), 0, false), 4, false);
  expect(pulled(choices)).toEqual([
    {
      event: "001",
      name: null,
      media: "A001",
      video_id: "c",
      in_frame: 60,
      out_frame: 85,
      missing_frames: 0,
    },
    expect.objectContaining({ event: "001", name: null, media: "A001" }),
  ]);
});

test("an event without a video is sent with its reason and range", () => {
  const short = {
    ...line("doubtful", candidate("a")),
    start: "01:00:03:05",
    end: "01:00:04:10",
    reason: "The video is too short.",
  };
  const list = {
    format: "edl",
    title: null,
    frame_rate: null,
    lines: [short],
    remarks: [],
    unreadable_events: 0,
  };
  expect(pullEventsOf(list, NONE)).toStrictEqual([
    {
      event: "001",
      name: null,
      media: "A001",
      start: "01:00:03:05",
      end: "01:00:04:10",
      reason: "The video is too short.",
    },
  ]);
  expect(pullEventsOf(list, withCandidate(NONE, 0, 0))[0]).not.toHaveProperty("reason");
});

test("unreadable events make a pull incomplete", () => {
  expect(pulled(NONE, 3).slice(4)).toEqual([{ event: "" }]);
});

test("a held last frame is sent with its event", () => {
  const [held] = cutsOf([line("sure", { ...candidate("a"), held_frames: 30 })], NONE);
  expect(held?.cut.held_frames).toBe(30);
});
