import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { clockOffset, correction, ledFrame, Pace } from "./sync";
import type { Leading } from "../types";

const RATE = { num: 25, den: 1 };
const AT = "2026-01-01T12:00:00.000Z";
const leading = (part: Partial<Leading>): Leading => ({
  name: "Ann",
  is_me: false,
  video: "1",
  frame: 100,
  is_playing: false,
  at: AT,
  now: AT,
  ...part,
});

test("a paused film rests at the frame of the one who leads", () => {
  expect(ledFrame(leading({}), Date.parse(AT) + 60_000, RATE, 199)).toBe(100);
});

test("whoever comes late lands in the same place", () => {
  const playing = leading({ is_playing: true });
  expect(ledFrame(playing, Date.parse(AT) + 2000, RATE, 199)).toBe(150);
  expect(ledFrame(playing, Date.parse(AT) + 60_000, RATE, 199)).toBe(199);
  // The clocks of two nodes differ a little.
  expect(ledFrame(playing, Date.parse(AT) - 50, RATE, 199)).toBe(100);
});

test("the answer that came fastest sets the clock", () => {
  const answer = { now: AT };
  const slow = clockOffset(null, answer, Date.parse(AT) + 900);
  const fast = clockOffset(slow, answer, Date.parse(AT) + 40);
  expect([slow, fast, clockOffset(fast, answer, Date.parse(AT) + 500)]).toEqual([-900, -40, -40]);
});

test("followers come closer without a jump, or jump if they are far away", () => {
  expect(correction(100, 100, RATE)).toBe(1);
  expect(correction(101, 100, RATE)).toBe(1);
  expect(correction(105, 100, RATE)).toBeLessThan(1);
  expect(correction(95, 100, RATE)).toBeGreaterThan(1);
  expect(correction(60, 100, RATE)).toBe("seek");
});

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("scrubbing sends twice a second, and the last place always", () => {
  const sent: number[] = [];
  const pace = new Pace<number>(500, (value) => sent.push(value));
  for (let frame = 0; frame < 100; frame += 1) {
    pace.push(frame);
    vi.advanceTimersByTime(20);
  }
  expect(sent.length).toBeLessThanOrEqual(5);
  vi.advanceTimersByTime(500);
  expect(sent.at(-1)).toBe(99);
  vi.advanceTimersByTime(5000);
  expect(sent.filter((frame) => frame === 99)).toHaveLength(1);
});
