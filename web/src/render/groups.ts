// Pure: the jobs of each video as one piece of work.

import type { Job, JobState } from "../api/types";

export interface Group {
  video: string;
  filename: string;
  jobs: readonly Job[];
  /** The state that matters most. */
  state: JobState;
  /** Of all its jobs. */
  permille: number;
  done: number;
  /** The nodes that run it now. */
  nodes: readonly string[];
  /** Estimated seconds until the end; `null` if it is too early for an estimate, or nothing runs. */
  secondsLeft: number | null;
}

/** What needs somebody comes before what runs, and that before what is over. */
const STATES: readonly JobState[] = ["failed", "running", "waiting", "cancelled", "done"];
/** Earlier estimates would be far off. */
const ESTIMATE_FROM_PERMILLE = 20;
const ESTIMATE_FROM_SECONDS = 2;

/** Groups jobs by video, in the order of their first jobs. */
export function groupsOf(jobs: readonly Job[], nowMs: number): Group[] {
  const byVideo = new Map<string, Job[]>();
  for (const job of jobs) byVideo.set(job.video, [...(byVideo.get(job.video) ?? []), job]);
  return [...byVideo.values()].map((each) => groupOf(each, nowMs));
}

function groupOf(jobs: readonly Job[], nowMs: number): Group {
  const [{ video, filename }] = jobs as [Job];
  const progress = ({ state, progress_permille }: Job) =>
    state === "done" ? 1000 : state === "running" ? progress_permille : 0;
  const permille = Math.floor(jobs.reduce((sum, job) => sum + progress(job), 0) / jobs.length);
  const running = jobs.filter(({ state }) => state === "running");
  const starts = jobs.flatMap(({ started_at }) => (started_at ? [Date.parse(started_at)] : []));
  const seconds = (nowMs - Math.min(...starts)) / 1000;
  const canEstimate =
    running.length > 0 && permille >= ESTIMATE_FROM_PERMILLE && seconds >= ESTIMATE_FROM_SECONDS;
  return {
    video,
    filename,
    jobs,
    state: STATES.find((state) => jobs.some((job) => job.state === state)) ?? "done",
    permille,
    done: jobs.filter(({ state }) => state === "done").length,
    nodes: [...new Set(running.flatMap(({ node }) => node ?? []))].sort(),
    secondsLeft: canEstimate ? Math.ceil((seconds * (1000 - permille)) / permille) : null,
  };
}
