import { expect, test } from "vitest";
import type { Candidate, CutLine, CutMatch } from "../../api/types";
import {
  carriedOver,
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
});

const line = (match: CutMatch, ...candidates: Candidate[]): CutLine => ({
  line: 1,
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
