import { expect, test } from "vitest";
import { cutOf, requestOf, withAnswer, withIds, withPending, type Change, type Pending } from "./changes";
import type { Review, ReviewNote, ReviewVideo } from "./types";

const pending = (key: string, change: Change): Pending => ({ key, change, atMs: 0, notBeforeMs: 0 });
const write = (text: string): Change => ({
  kind: "note",
  video: "film",
  note: { in_frame: 12, text, name: "Ann", strokes: [] },
});
const review = {
  videos: [{ id: "film", notes: [], verdicts: [] } as unknown as ReviewVideo],
} as unknown as Review;
const answer = (id: string, text: string) =>
  ({ id, text, in_frame: 12, out_frame: 13, strokes: [], comments: [] }) as unknown as ReviewNote;
const textsOf = ({ videos }: Review) =>
  videos.flatMap(({ notes }) =>
    notes.flatMap(({ text, comments }) => [text, ...comments.map((each) => each.text)]),
  );

test("what was written is there at once, and what was deleted is gone", () => {
  const all = [
    pending("a", write("Too dark")),
    pending("b", { kind: "reply", note: "a", text: "Much", name: "Ann" }),
    pending("c", write("Typo")),
    pending("d", { kind: "edit", of: "notes", id: "a", text: "Far too dark" }),
    pending("e", { kind: "delete", of: "notes", id: "c" }),
  ];
  expect(textsOf(withPending(review, all))).toEqual(["Far too dark", "Much"]);
  expect(textsOf(review)).toEqual([]);
});

test("an answer replaces what stood for it", () => {
  const note = pending("a", write("Too dark"));
  const known = withAnswer(review, note, answer("1", "Too dark"));
  // The event about it may have come before the answer.
  expect(textsOf(withAnswer(known, note, answer("1", "Too dark")))).toEqual(["Too dark"]);
});

test("a reply to a note that was not sent yet goes to the note", () => {
  const note = pending("a", write("Too dark"));
  const later = [
    pending("b", { kind: "reply", note: "a", text: "Much", name: "Ann" }),
    pending("c", { kind: "delete", of: "notes", id: "a" }),
    pending("d", { kind: "verdict", video: "film", decision: "approved", name: "Ann" }),
  ];
  const paths = withIds(later, note, answer("1", "")).map(({ change }) => requestOf(change).path);
  expect(paths).toEqual(["notes/1/comments", "notes/1", "videos/film/verdict"]);
});

test("a verdict replaces one's own, and can be taken back", () => {
  const decide = (decision: "approved" | "needs_changes" | null) =>
    pending("v", { kind: "verdict", video: "film", decision, name: "Ann" });
  const verdicts = (...all: Pending[]) =>
    withPending(review, all).videos[0]?.verdicts.map(({ decision }) => decision);
  expect(verdicts(decide("approved"), decide("needs_changes"))).toEqual(["needs_changes"]);
  expect(verdicts(decide("approved"), decide(null))).toEqual([]);
});

test("deleting a comment keeps the replies of others", () => {
  const note = { ...answer("1", "Too dark"), comments: [{ id: "2", text: "Fixed", is_mine: false }] };
  const known = withAnswer(review, pending("a", write("Too dark")), note);
  const deleted = withPending(known, [pending("b", { kind: "delete", of: "notes", id: "1" })]);
  expect(textsOf(deleted)).toEqual(["[deleted]", "Fixed"]);
});

test("a cut changes only with its frames", () => {
  const cuts = [
    { generation: 1, sequence: { is_updating: false } },
    { generation: 1, sequence: { is_updating: true } },
    { generation: 2, sequence: { is_updating: false } },
    { timeline: { revision: "a" } },
    { timeline: { revision: "b" } },
    // A video that is rendered again has the same frames.
    { generation: 1 },
    { generation: 2 },
  ].map((video) => cutOf(video as unknown as ReviewVideo));
  expect(cuts.map((cut) => cuts.indexOf(cut))).toEqual([0, 1, 2, 3, 4, 5, 5]);
});
