import { expect, test } from "vitest";
import type { Marker } from "../../api/types";
import { printedComments, type PrintOptions } from "./printed";

const replies = [
  { text: "shared reply", shared: true },
  { text: "internal reply", shared: false },
];
const ALL = [
  { text: "shared", shared: true, resolved_at: null, comments: replies },
  { text: "internal", shared: false, resolved_at: null, comments: [{ text: "hidden", shared: true }] },
  { text: "resolved", shared: true, resolved_at: "2026-01-05T10:00:00Z", comments: [] },
] as Marker[];
const texts = (options: PrintOptions) =>
  printedComments(ALL, options).flatMap((comment) => [comment, ...comment.comments].map(({ text }) => text));

test("a print for guests has no internal comment or reply", () => {
  expect(texts({ withResolved: true, sharedOnly: true })).toEqual(["shared", "shared reply", "resolved"]);
  expect(texts({ withResolved: false, sharedOnly: true })).toEqual(["shared", "shared reply"]);
  expect(texts({ withResolved: true, sharedOnly: false })).toHaveLength(6);
});
