import { expect, test } from "vitest";
import { exactTime, movedBy, startByTimecode, type Recorded } from "./start";

const PAL = { num: 25, den: 1 };
const FILM = { num: 24000, den: 1001 };

const file = (start_timecode: string | null, seconds: number, frame_rate = PAL): Recorded => ({
  start_timecode,
  frame_rate,
  duration_frames: Math.round((seconds * frame_rate.num) / frame_rate.den),
});

test("a recording moves by whole frames of the video", () => {
  expect(movedBy(-1_234_000, 1, PAL)).toBe(38_766_000);
  expect(movedBy(0, -1, FILM)).toBe(-41_708_333);
  expect(movedBy(0, 24, FILM)).toBe(1_001_000_000);
});

test("a recording begins where the timecodes meet", () => {
  const check = (video: Recorded, recording: Recorded, seconds: number | null) => {
    const start = startByTimecode(video, recording);
    expect(start === null ? null : start / 1e9).toBe(seconds);
  };
  check(file("10:00:10:00", 60), file("10:00:00:00", 60), -10);
  check(file("10:00:10:00", 60), file("10:00:40:05", 60), 30.2);
  // The recorder ran through midnight.
  check(file("00:00:05:00", 60), file("23:59:55:00", 60), -10);
  check(file("23:59:55:00", 60), file("00:00:05:00", 60), 10);
  // They did not run at the same time, or nothing is known.
  check(file("10:00:10:00", 60), file("10:01:10:00", 60), null);
  check(file("10:00:10:00", 60), file("09:00:00:00", 60), null);
  check(file(null, 60), file("10:00:00:00", 60), null);
  check(file("10:00:00:00", 60), file(null, 60), null);
});

test("the first sample says more than the timecode", () => {
  expect(startByTimecode(file("10:00:10:00", 60), file("10:00:00:00", 60), 36_000.025e9)).toBe(-9.975e9);
});

test("a start is shown to the millisecond", () => {
  expect([exactTime(-1_234_000_000), exactTime(3_723_999_600_000)]).toEqual(["00:00:01.234", "01:02:04.000"]);
});
