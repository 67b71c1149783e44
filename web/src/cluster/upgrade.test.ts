import { expect, it } from "vitest";
import { ReelmeshUpgradeUnfinished } from "../../../monitoring/alerts.json";
import type { ClusterLevel, Node } from "../api/types";
import { timeOfDay } from "../lib/format";
import { upgradeOf, upgradeState } from "./upgrade";

const NOW = Date.parse("2026-11-24T12:00:00Z");
const HOUR = 3600_000;
const at = (afterMs: number) => new Date(NOW + afterMs).toISOString();

/** `a 0.2.0` is up, `b 0.1.0 away` is not. */
const nodes = (...texts: string[]) =>
  texts.map((text) => {
    const [name, version = "", state = "up"] = text.split(" ");
    return { name, version, state } as Node;
  });
const level = (part: Partial<ClusterLevel> = {}): ClusterLevel => ({
  level: 1,
  next: 2,
  possible_since: null,
  begins_at: null,
  waits_for: [],
  ...part,
});
const old = (name: string) => ({ node: name, why: `${name} runs 0.1.0, which does not support it` });
const progress = (all: Node[], at: ClusterLevel | null) => upgradeOf(all, at, NOW, NOW)?.progress;
const problem = (all: Node[], at: ClusterLevel | null, unchangedMs = 0) =>
  upgradeOf(all, at, NOW - unchangedMs, NOW)?.problem;

it("says nothing when all nodes run one version at its newest level", () => {
  expect(upgradeOf(nodes("a 0.2.0", "b 0.2.0"), level({ level: 2, next: null }), 0, NOW)).toBeNull();
  expect(upgradeOf(nodes("a 0.2.0", "b 0.2.0"), null, 0, NOW)).toBeNull();
  expect(upgradeOf([], null, 0, NOW)).toBeNull();
});

it("counts the nodes of each version, newest first", () => {
  expect(progress(nodes("a 0.9.0", "b 0.10.0", "c 0.9.0"), null)).toBe(
    "1 node is running 0.10.0, 2 nodes are running 0.9.0.",
  );
  // It has joined, but never started.
  expect(progress(nodes("a 0.2.0", "b"), null)).toBeUndefined();
});

it("says what the next level waits for", () => {
  expect(progress(nodes("a 0.2.0", "b 0.1.0", "c 0.1.0"), level({ waits_for: [old("b"), old("c")] }))).toBe(
    "1 node is running 0.2.0, 2 nodes are running 0.1.0. The cluster is at data format level 1 and can’t move to level 2 yet: b runs 0.1.0, which does not support it; c runs 0.1.0, which does not support it.",
  );
});

it("says when the next level begins, and that there is no way back", () => {
  const all = nodes("a 0.2.0", "b 0.2.0");
  const begins = (afterMs: number) => progress(all, level({ possible_since: at(0), begins_at: at(afterMs) }));
  expect(begins(60_000)).toBe(
    `The cluster will move from data format level 1 to 2 at ${timeOfDay(at(60_000))}. After that, nodes can’t be downgraded.`,
  );
  expect(begins(48 * HOUR)).toContain(`to 2 at 2026-11-26 ${timeOfDay(at(0))}.`);
  expect(begins(0)).toBe("The cluster is about to move from data format level 1 to 2.");
  expect(progress(all, level({ possible_since: at(0) }))).toBe(
    "The cluster is at data format level 1, and all nodes support level 2. Run “reelmesh cluster finalise” to finish the upgrade. After that, nodes can’t be downgraded.",
  );
});

it("has no problem while an upgrade continues", () => {
  expect(problem(nodes("a 0.2.0", "b 0.1.0"), level({ waits_for: [old("b")] }), 23 * HOUR)).toBeNull();
  expect(problem(nodes("a 0.2.0", "b 0.1.0"), null)).toBeNull();
  // An offline node with the newest version delays nothing.
  expect(problem(nodes("a 0.2.0", "b 0.1.0", "c 0.2.0 away"), null)).toBeNull();
  // The settings ask for a long time to go back.
  const late = level({ possible_since: at(-30 * HOUR), begins_at: at(HOUR) });
  expect(problem(nodes("a 0.2.0"), late, 30 * HOUR)).toBeNull();
});

it("has a problem when an upgrade stands still for a day", () => {
  const { summary } = ReelmeshUpgradeUnfinished;
  expect(problem(nodes("a 0.2.0", "b 0.1.0"), level({ waits_for: [old("b")] }), 24 * HOUR)).toBe(summary);
  expect(problem(nodes("a 0.2.0", "b 0.1.0"), null, 24 * HOUR)).toBe(summary);
  expect(problem(nodes("a 0.2.0"), level({ possible_since: at(-24 * HOUR) }))).toBe(summary);
});

it("has a problem when a node that delays an upgrade does not answer", () => {
  expect(problem(nodes("a 0.2.0", "b 0.1.0 away"), null)).toBe(
    "The upgrade is waiting for b, which is not responding.",
  );
  const waits_for = ["b", "c"].map((node) => ({ node, why: `${node} does not answer` }));
  const due = level({ possible_since: at(0), begins_at: at(HOUR), waits_for });
  expect(problem(nodes("a 0.2.0", "b 0.2.0 away", "c 0.2.0 away"), due)).toBe(
    "The upgrade is waiting for b, c, which are not responding.",
  );
});

it("notices progress", () => {
  const before = upgradeState(nodes("a 0.1.0", "b 0.1.0"), level());
  expect(upgradeState(nodes("b 0.1.0 away", "a 0.1.0"), level())).toBe(before);
  expect(upgradeState(nodes("a 0.2.0", "b 0.1.0"), level())).not.toBe(before);
  expect(upgradeState(nodes("a 0.1.0", "b 0.1.0"), level({ level: 2 }))).not.toBe(before);
});
