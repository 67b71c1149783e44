import { expect, it } from "vitest";
import { timingOf } from "./timing";

const at = (second: number) => new Date(Date.UTC(2026, 10, 24, 12, 0, second)).toISOString();
const job = (part: object) => ({
  state: "running" as const,
  progress_permille: 0,
  created_at: at(0),
  started_at: at(10),
  finished_at: null,
  ...part,
});
const now = Date.parse(at(50));

it("estimates the remaining time of a running job", () => {
  expect(timingOf(job({ progress_permille: 250 }), now)).toEqual({ seconds: 40, leftSeconds: 120 });
});

it("gives no estimate too early", () => {
  expect(timingOf(job({ progress_permille: 10 }), now).leftSeconds).toBeNull();
  expect(timingOf(job({ progress_permille: 500 }), Date.parse(at(11))).leftSeconds).toBeNull();
});

it("measures waiting and running time", () => {
  expect(timingOf(job({ state: "waiting", started_at: null }), now)).toEqual({
    seconds: 50,
    leftSeconds: null,
  });
  expect(timingOf(job({ state: "done", progress_permille: 1000, finished_at: at(31) }), now).seconds).toBe(
    21,
  );
  expect(timingOf(job({ state: "cancelled", started_at: null }), now).seconds).toBe(0);
  // The clock of the node is ahead.
  expect(timingOf(job({}), Date.parse(at(0))).seconds).toBe(0);
});
