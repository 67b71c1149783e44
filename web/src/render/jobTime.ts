// Formats the elapsed or remaining time of a job.

import type { Job } from "../api/types";
import { span } from "../lib/format";
import { JOBS } from "./strings";
import { timingOf } from "./timing";

export function timeOf(job: Job, nowMs: number): string {
  const { seconds, leftSeconds } = timingOf(job, nowMs);
  const parts: string[] = [];
  const elapsed = seconds < 10 ? `${seconds} s` : span(seconds);
  if (job.state === "waiting") parts.push(JOBS.waiting(elapsed));
  else if (leftSeconds !== null) parts.push(JOBS.left(span(leftSeconds)));
  else if (job.state === "running") parts.push(JOBS.running(elapsed));
  else if (job.started_at !== null && job.finished_at !== null)
    parts.push(JOBS.took(seconds < 1 ? JOBS.underASecond : elapsed));
  if (job.attempts > 1) parts.push(JOBS.attempt(job.attempts, job.max_attempts));
  return parts.join(" · ");
}
