// Pure: elapsed and remaining time of a job.

import type { Job } from "../api/types";

export interface Timing {
  /** Seconds that the job has waited or run. */
  seconds: number;
  /** Estimated seconds until the end; `null` if it is too early for an estimate. */
  leftSeconds: number | null;
}

/** Earlier estimates would be too long, since jobs start slowly. */
const ESTIMATE_FROM_PERMILLE = 20;
const ESTIMATE_FROM_SECONDS = 2;

type Timed = Pick<Job, "state" | "progress_permille" | "created_at" | "started_at" | "finished_at">;

export function timingOf(job: Timed, nowMs: number): Timing {
  const at = (time: string | null) => (time === null ? NaN : Date.parse(time));
  const between = (from: number, to: number) => Math.max(0, Math.floor((to - from) / 1000)) || 0;
  if (job.state === "waiting") return { seconds: between(at(job.created_at), nowMs), leftSeconds: null };
  const seconds = between(at(job.started_at), job.state === "running" ? nowMs : at(job.finished_at));
  const canEstimate = job.progress_permille >= ESTIMATE_FROM_PERMILLE && seconds >= ESTIMATE_FROM_SECONDS;
  const leftSeconds =
    job.state === "running" && canEstimate
      ? Math.ceil((seconds * (1000 - job.progress_permille)) / job.progress_permille)
      : null;
  return { seconds, leftSeconds };
}
