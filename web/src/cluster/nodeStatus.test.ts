import { expect, it } from "vitest";
import type { Node } from "../api/types";
import { statusOf } from "./nodeStatus";

const status = (part: Partial<Node>) => {
  const { tone, text } = statusOf({ role: "worker", state: "up", ...part } as Node);
  return `${tone}: ${text}`;
};

it("shows an offline worker as neutral, and other offline nodes as errors", () => {
  expect(status({ state: "away", hold: "shutting_down" })).toBe("idle: Offline");
  expect(status({ state: "away", role: "voter" })).toBe("bad: Offline");
  expect(status({ state: "away", role: "learner" })).toBe("bad: Offline");
});

it("shows the most specific reason why a node gets no jobs", () => {
  expect(status({})).toBe("good: Online");
  expect(status({ resting: "in_use" })).toBe("idle: In use");
  expect(status({ resting: "in_use", hold: "paused" })).toBe("idle: Paused");
  expect(status({ hold: "paused", publish_problem: "the origin is full" })).toBe("warn: Can’t publish");
});
