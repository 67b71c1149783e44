import { expect, test } from "vitest";
import { canEditText, canModerate, keepsReplies, sharesReplyByDefault } from "./commentRules";

const manager = { id: "ana", isManager: true };
const reviewer = { id: "ben", isManager: false };
const withoutSignIn = { id: null, isManager: true };
const byBen = { guest: false, author_id: "ben" };
const byGuest = { guest: true, author_id: null };
const byUnknown = { guest: false, author_id: null };
const ALL = [byBen, byGuest, byUnknown];

test("only the author edits a text whose author is known", () => {
  expect(ALL.map((item) => canEditText(reviewer, item))).toEqual([true, false, false]);
  expect(ALL.map((item) => canEditText(manager, item))).toEqual([false, false, true]);
  expect(ALL.map((item) => canEditText(withoutSignIn, item))).toEqual([false, false, true]);
});

test("managers moderate every comment, and other users their own", () => {
  expect(ALL.map((item) => canModerate(manager, item))).toEqual([true, true, true]);
  expect(ALL.map((item) => canModerate(reviewer, item))).toEqual([true, false, false]);
});

test("only a manager's deletion removes other users' replies", () => {
  expect(keepsReplies(reviewer, [byBen, byGuest])).toBe(true);
  expect(keepsReplies(reviewer, [byBen])).toBe(false);
  expect(keepsReplies(manager, [byBen, byGuest])).toBe(false);
});

test("a reply is for guests by default if a guest has written in a shared thread", () => {
  expect(sharesReplyByDefault({ shared: true, guest: true, comments: [] })).toBe(true);
  expect(sharesReplyByDefault({ shared: true, guest: false, comments: [byGuest] })).toBe(true);
  expect(sharesReplyByDefault({ shared: true, guest: false, comments: [byBen] })).toBe(false);
  expect(sharesReplyByDefault({ shared: false, guest: false, comments: [byGuest] })).toBe(false);
});
