import { expect, it } from "vitest";
import { isEmptyDraft, parseDraft, surplus } from "./drafts";

it("reads back what it wrote, and nothing from damaged storage", () => {
  const draft = { texts: { comment: "Boom in" }, marks: { in: 5, out: null }, savedAtMs: 7 };
  expect(parseDraft(JSON.stringify(draft))).toEqual(draft);
  for (const stored of [null, "", "{", "3", '{"texts":{"a":1},"marks":{"in":"x","out":2}}'])
    expect(isEmptyDraft(parseDraft(stored)), String(stored)).toBe(true);
});

it("is empty without text and marks", () => {
  expect(isEmptyDraft({ texts: {}, marks: { in: null, out: null }, savedAtMs: 1 })).toBe(true);
  expect(isEmptyDraft({ texts: {}, marks: { in: 0, out: null }, savedAtMs: 1 })).toBe(false);
});

it("forgets what is old, and the oldest of too many", () => {
  const day = 24 * 3600_000;
  const now = 1000 * day;
  expect(
    surplus(
      [
        ["old", now - 61 * day],
        ["new", now - day],
      ],
      now,
    ),
  ).toEqual(["old"]);
  const many = Array.from({ length: 202 }, (_, index) => [`d${index}`, now - index] as const);
  expect(surplus(many, now)).toEqual(["d200", "d201"]);
});
