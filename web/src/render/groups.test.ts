import { expect, it } from "vitest";
import type { Job } from "../api/types";
import { groupsOf } from "./groups";

const START = Date.parse("2026-01-01T10:00:00Z");
const job = (video: string, part: Partial<Job>): Job => ({
  id: `${video} ${JSON.stringify(part)}`,
  video,
  filename: `${video}.mov`,
  kind: "piece-0000",
  state: "done",
  node: null,
  duplicate_node: null,
  attempts: 1,
  max_attempts: 3,
  progress_permille: 0,
  created_at: "2026-01-01T10:00:00Z",
  started_at: null,
  finished_at: null,
  waiting_because: [],
  placed_because: null,
  failure: null,
  cancellation: null,
  priority: "normal",
  on_demand: false,
  ...part,
});

it("makes one piece of work of the jobs of a video", () => {
  const [a, b] = groupsOf(
    [
      job("a", { state: "waiting" }),
      job("b", {}),
      job("a", {
        state: "running",
        progress_permille: 500,
        node: "studio-1",
        started_at: "2026-01-01T10:00:00Z",
      }),
      job("a", { state: "done" }),
    ],
    START + 30_000,
  );
  expect(a).toMatchObject({
    filename: "a.mov",
    state: "running",
    permille: 500,
    done: 1,
    nodes: ["studio-1"],
    secondsLeft: 30,
  });
  expect(b).toMatchObject({ state: "done", permille: 1000, secondsLeft: null });
});

it("shows a failure, however much else is done", () => {
  const [group] = groupsOf(
    [job("a", {}), job("a", { state: "failed" }), job("a", { state: "running" })],
    START,
  );
  expect(group?.state).toBe("failed");
});

it("estimates a re-render without the jobs of the first render", () => {
  const earlier = { started_at: "2026-01-01T09:00:00Z", finished_at: "2026-01-01T09:00:05Z" };
  const [group] = groupsOf(
    [
      job("a", { kind: "probe", ...earlier }),
      job("a", { state: "waiting", ...earlier }),
      job("a", { state: "running", progress_permille: 500, started_at: "2026-01-01T10:00:00Z" }),
    ],
    START + 10_000,
  );
  expect(group?.secondsLeft).toBe(30);
});

it("lists the node of a duplicate attempt", () => {
  const [group] = groupsOf([job("a", { state: "running", node: "slow", duplicate_node: "fast" })], START);
  expect(group?.nodes).toEqual(["fast", "slow"]);
});

it("explains finished work until all its files are published", () => {
  const unpublished = job("a", { waiting_because: ["The origin is full."] });
  const groups = groupsOf([job("a", {}), unpublished, job("b", {})], START);
  expect(groups.map(({ explained }) => explained)).toEqual([unpublished, null]);
});

it("explains running work with the job that is slow", () => {
  const slow = job("a", { state: "running", waiting_because: ["The CPU is busy."] });
  expect(groupsOf([job("a", { state: "running" }), slow], START)[0]?.explained).toBe(slow);
});

it("doesn't show a video as half done before any frame is rendered", () => {
  const jobs = [
    job("a", { kind: "probe" }),
    job("a", { kind: "stills" }),
    job("a", { state: "running", progress_permille: 20 }),
    job("a", { state: "waiting" }),
  ];
  expect(groupsOf(jobs, START)[0]?.permille).toBe(10);
});
