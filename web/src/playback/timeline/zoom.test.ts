import { expect, it } from "vitest";
import {
  frameUnder,
  levelFor,
  nearest,
  peaksPerPixel,
  perceived,
  pinched,
  resized,
  sampleAt,
  scrolled,
  withFrame,
  zoomed,
} from "./zoom";

const ALL = { from: 0, to: 1000 };

it("zooms around a position, and stays within the video", () => {
  expect(zoomed(ALL, 0.5, 0.5, 1000)).toEqual({ from: 250, to: 750 });
  expect(zoomed(ALL, 0.5, 0, 1000)).toEqual({ from: 0, to: 500 });
  expect(zoomed({ from: 900, to: 1000 }, 4, 1, 1000)).toEqual({ from: 600, to: 1000 });
  expect(zoomed({ from: 100, to: 200 }, 100, 0.5, 1000)).toEqual(ALL);
  expect(zoomed(ALL, 0.0001, 0.5, 1000)).toEqual({ from: 488, to: 512 });
  expect(zoomed({ from: 0, to: 5 }, 0.5, 0.5, 5)).toEqual({ from: 0, to: 5 });
});

it("scrolls within the video", () => {
  expect(scrolled({ from: 100, to: 200 }, 50, 1000)).toEqual({ from: 150, to: 250 });
  expect(scrolled({ from: 100, to: 200 }, -500, 1000)).toEqual({ from: 0, to: 100 });
  expect(scrolled({ from: 100, to: 200 }, 5000, 1000)).toEqual({ from: 900, to: 1000 });
});

it("scrolls when the playhead leaves the view", () => {
  const view = { from: 100, to: 200 };
  expect(withFrame(view, 199, 1000)).toBe(view);
  expect(withFrame(view, 200, 1000)).toEqual({ from: 190, to: 290 });
  expect(withFrame(view, 3, 1000)).toEqual({ from: 0, to: 100 });
});

it("finds the frame under the pointer", () => {
  const view = { from: 100, to: 200 };
  expect([0, 5, 499, 500, 900, -9].map((pixels) => frameUnder(view, pixels, 500))).toEqual([
    100, 101, 199, 199, 199, 100,
  ]);
  expect(frameUnder(view, 5, 0)).toBe(100);
});

it("keeps the frames under two fingers", () => {
  // Twice as far apart around the middle of a box that begins at 10.
  expect(pinched(ALL, [460, 560], [410, 610], 10, 1000, 1000)).toEqual({ from: 250, to: 750 });
  expect(pinched({ from: 400, to: 600 }, [100, 200], [200, 300], 0, 1000, 1000)).toEqual({
    from: 380,
    to: 580,
  });
});

it("finds the comment at the pointer", () => {
  const comments = [{ in_frame: 10 }, { in_frame: 20 }];
  expect(nearest(comments, 16, 5)).toEqual({ in_frame: 20 });
  expect(nearest(comments, 40, 5)).toBeNull();
});

it("selects the level of the waveform that fits the width", () => {
  const levels = [
    { samples_per_bucket: 16384, buckets: 30, offset: 0 },
    { samples_per_bucket: 256, buckets: 1900, offset: 200 },
    { samples_per_bucket: 2048, buckets: 240, offset: 100 },
  ];
  expect(levelFor(levels, 480_000, 20)?.samples_per_bucket).toBe(16384);
  expect(levelFor(levels, 480_000, 200)?.samples_per_bucket).toBe(2048);
  expect(levelFor(levels, 480_000, 5000)?.samples_per_bucket).toBe(256);
  expect(levelFor([], 1, 1)).toBeNull();
  expect(sampleAt(30, { num: 30000, den: 1001 }, 48000)).toBe(48048);
});

it("takes the peaks of each column", () => {
  // Four buckets of two channels.
  const data = Int8Array.from([-1, 1, -2, 2, -64, 127, 0, 0, 0, 0, 0, 0, -128, 5, 0, 0]);
  expect([...peaksPerPixel(data, 2, 100, 0, 400, 2)].map((value) => Math.round(value * 100))).toEqual([
    -50, 100, -100, 4,
  ]);
  expect([...peaksPerPixel(data, 2, 100, 300, 400, 1)].map((value) => Math.round(value * 100))).toEqual([
    -100, 4,
  ]);
  expect([...peaksPerPixel(data, 2, 100, 400, 800, 1)]).toEqual([0, 0]);
});

it("follows the length of a sequence, and keeps a zoom", () => {
  expect(resized({ from: 0, to: 100 }, 100, 130)).toEqual({ from: 0, to: 130 });
  expect(resized({ from: 60, to: 90 }, 100, 130)).toEqual({ from: 60, to: 90 });
  expect(resized({ from: 60, to: 90 }, 100, 70)).toEqual({ from: 40, to: 70 });
});

it("draws a peak at -20 dBFS at about half the height, and silence flat", () => {
  expect(perceived(0.1)).toBeCloseTo(0.54);
  expect([-1, 0, 1].map(perceived)).toEqual([-1, 0, 1]);
});
