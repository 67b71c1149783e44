// Pure: the jobs of each video as one piece of work.

import type { Job, JobState } from "../api/types";
import { isWaiting } from "./waiting";

export interface Group {
  video: string;
  filename: string;
  jobs: readonly Job[];
  /** The state that matters most. */
  state: JobState;
  /** Of its pieces while any is unfinished, and otherwise of all its jobs. */
  permille: number;
  done: number;
  /** The job whose failure or reason for waiting is shown for the whole group. */
  explained: Job | null;
  /** The nodes that run it now, including duplicate attempts. */
  nodes: readonly string[];
  /** Estimated seconds until the end; `null` if it is too early for an estimate, or nothing runs. */
  secondsLeft: number | null;
}

/** What needs somebody comes before what runs, and that before what is over. */
const STATES: readonly JobState[] = ["failed", "running", "waiting", "cancelled", "done"];
/** Earlier estimates would be far off. */
const ESTIMATE_FROM_PERMILLE = 20;
const ESTIMATE_FROM_SECONDS = 2;
/** Jobs that finished before a longer pause, as before a re-render, are left out of the estimate. */
const PAUSE_MS = 10_000;

/** Groups jobs by video, in the order of their first jobs. */
export function groupsOf(jobs: readonly Job[], nowMs: number): Group[] {
  const byVideo = new Map<string, Job[]>();
  for (const job of jobs) byVideo.set(job.video, [...(byVideo.get(job.video) ?? []), job]);
  return [...byVideo.values()].map((each) => groupOf(each, nowMs));
}

const progress = ({ state, progress_permille }: Job) =>
  state === "done" ? 1000 : state === "running" ? progress_permille : 0;
const progressOf = (jobs: readonly Job[]) => jobs.reduce((sum, job) => sum + progress(job), 0);

/** Extrapolates from the progress since the last pause. */
function secondsLeftOf(jobs: readonly Job[], running: readonly Job[], nowMs: number): number | null {
  const at = (time: string | null) => (time === null ? nowMs : Date.parse(time));
  const recent = [...running];
  let beganMs = Math.min(...running.map((job) => at(job.started_at)));
  const done = jobs.filter(({ state }) => state === "done");
  for (const job of done.sort((a, b) => at(b.finished_at) - at(a.finished_at))) {
    if (at(job.finished_at) < beganMs - PAUSE_MS) break;
    recent.push(job);
    beganMs = Math.min(beganMs, at(job.started_at));
  }
  const seconds = (nowMs - beganMs) / 1000;
  const made = progressOf(recent);
  if (seconds < ESTIMATE_FROM_SECONDS || made < ESTIMATE_FROM_PERMILLE * jobs.length) return null;
  return Math.ceil((seconds * (1000 * jobs.length - progressOf(jobs))) / made);
}

function groupOf(jobs: readonly Job[], nowMs: number): Group {
  const [{ video, filename }] = jobs as [Job];
  // The analysis and the thumbnails take seconds, so counting them would overstate the progress.
  const pieces = jobs.filter(({ kind }) => kind.startsWith("piece"));
  const counted = pieces.some(({ state }) => state !== "done") ? pieces : jobs;
  const permille = Math.floor(progressOf(counted) / counted.length);
  const running = jobs.filter(({ state }) => state === "running");
  const state = STATES.find((each) => jobs.some((job) => job.state === each)) ?? "done";
  const inState = jobs.filter((job) => job.state === state);
  return {
    video,
    filename,
    jobs,
    state,
    explained: inState.find(isWaiting) ?? (state === "done" ? undefined : inState[0]) ?? null,
    permille,
    done: jobs.filter(({ state }) => state === "done").length,
    nodes: [...new Set(running.flatMap((job) => [job.node ?? [], job.duplicate_node ?? []].flat()))].sort(),
    secondsLeft: running.length > 0 ? secondsLeftOf(jobs, running, nowMs) : null,
  };
}
