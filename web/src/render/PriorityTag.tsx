// The priority of an open job, unless it is normal.

import type { Job } from "../api/types";
import { JOBS } from "./strings";

export function PriorityTag({ job }: { job: Job }) {
  const isOpen = job.state === "waiting" || job.state === "running";
  if (!isOpen || job.priority === "normal") return null;
  return <span className="tag job-priority">{JOBS.priorities[job.priority]}</span>;
}
