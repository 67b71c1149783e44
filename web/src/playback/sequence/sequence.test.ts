import { expect, it } from "vitest";
import { frameAt, microseconds } from "../timecode";
import { heldNotice, rangesPath } from "./held";
import { shifted, typedNumber, type Numbering } from "./numbers";
import { carriedPosition } from "./update";

const SHOT: Numbering = { first: 1001, last: 1010, rate: { num: 24, den: 1 } };

it("reads typed frame numbers, and leaves offsets and timecodes to the timecode parser", () => {
  const typed = ["1001", " 1010 ", "1011", "3", "+2", "-2", "41:17"].map((text) =>
    typedNumber(text, 1001, 10),
  );
  expect(typed).toEqual([0, 9, null, null, undefined, undefined, undefined]);
  expect(typedNumber("-2", -5, 10)).toBe(3);
});

it("keeps the frame number when the stream is updated", () => {
  const numberAfter = (seconds: number, change: Partial<Numbering>) => {
    const next = { ...SHOT, ...change };
    return next.first + frameAt(microseconds(carriedPosition(seconds, SHOT, next)), next.rate, Infinity);
  };
  expect(numberAfter(2.5 / 24, { first: 990 })).toBe(1003);
  expect(numberAfter(2.5 / 24, { rate: { num: 60_000, den: 1001 } })).toBe(1003);
  expect(numberAfter(10 / 24, { last: 1020 }), "at the end").toBe(1010);
  expect(numberAfter(0, { first: 1005 }), "the frame is gone").toBe(1005);
  expect(carriedPosition(1.234, null, null), "not a sequence").toBe(1.234);
});

it("shifts only the marks that are set", () => {
  expect(shifted({ in: 0, out: null }, 1001)).toEqual({ in: 1001, out: null });
});

it("describes and marks held frames", () => {
  const bad = [{ number: 1008, filename: "a.1008.exr", reason: "" }];
  const status = { step: 1, missing: [{ first: 1004, last: 1005 }], bad, updating: [] };
  const texts = { missingFrame: () => "missing", badFrame: () => "bad" };
  const notices = [1003, 1004, 1005, 1006, 1008].map((number) => heldNotice(status, number, texts));
  expect(notices).toEqual(["", "missing", "missing", "", "bad"]);
  expect(rangesPath(status.missing, 1001)).toBe("M3 0H5V1H3Z");
});
