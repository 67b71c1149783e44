import { expect, it } from "vitest";
import { ticks, type Scale } from "./ticks";

const PAL: Scale = { rate: { num: 25, den: 1 }, startTimecode: "01:00:00:00", first: undefined };
const NTSC: Scale = { ...PAL, rate: { num: 30_000, den: 1001 }, startTimecode: "00:00:00;00" };

const labels = (from: number, to: number, width: number, scale: Scale) =>
  ticks({ from, to }, width, scale).flatMap(({ frame, label }) => (label ? [`${frame} ${label}`] : []));

it("labels more frames as the view zooms in", () => {
  expect(labels(0, 200, 400, PAL)).toEqual([
    "0 01:00:00:00",
    "50 01:00:02:00",
    "100 01:00:04:00",
    "150 01:00:06:00",
  ]);
  expect(labels(48, 62, 400, PAL)).toEqual(["50 01:00:02:00", "55 01:00:02:05", "60 01:00:02:10"]);
  expect(ticks({ from: 48, to: 62 }, 400, PAL)).toHaveLength(14);
});

it("labels round source timecodes when the video starts between them", () => {
  expect(labels(0, 100, 200, { ...PAL, startTimecode: "10:00:01:20" })).toEqual([
    "5 10:00:02:00",
    "55 10:00:04:00",
  ]);
});

it("labels the first timecode that exists in a drop-frame minute", () => {
  expect(labels(0, 4000, 300, NTSC)).toEqual(["0 00:00:00;00", "1800 00:01:00;02", "3598 00:02:00;02"]);
  expect(labels(1799, 1802, 300, NTSC)).toEqual(["1799 00:00:59;29", "1800 00:01:00;02", "1801 00:01:00;03"]);
  expect(labels(17_000, 19_000, 150, NTSC)).toEqual(["17982 00:10:00;00"]);
});

it("labels the frame numbers of a sequence, also negative ones", () => {
  expect(labels(0, 60, 300, { ...PAL, first: 1001 })).toEqual(["19 1020", "39 1040", "59 1060"]);
  expect(labels(0, 20, 200, { ...PAL, first: -12 })).toEqual(["2 -10", "12 0"]);
});

it("has no ticks before the width is known", () => {
  expect(ticks({ from: 0, to: 200 }, 0, PAL)).toEqual([]);
});

it("drops no numbers without a start timecode", () => {
  expect(labels(0, 4000, 300, { ...NTSC, startTimecode: null })).toContain("1800 00:01:00:00");
});
