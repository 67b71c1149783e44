// Requests for jobs.

import { encode, request } from "../api/client";
import type { Job, JobLog, JobState, Page, Priority } from "../api/types";

export interface JobFilter {
  video?: string;
  state?: JobState | null;
}

export function listJobs(filter: JobFilter, limit: number, cursor: string | null, signal?: AbortSignal) {
  return request<Page<Job>>("GET", "/jobs", { query: { ...filter, limit, cursor }, signal });
}

export function retryJob(id: string) {
  return request<Job | undefined>("POST", `/jobs/${encode(id)}/retry`);
}

export function cancelJob(id: string) {
  return request<Job | undefined>("POST", `/jobs/${encode(id)}/cancel`);
}

/** Applies to all jobs of the video, except those for subclips and edit proxies, which have their own priority. */
export function prioritiseJob(id: string, priority: Priority) {
  return request<Job>("POST", `/jobs/${encode(id)}/priority`, { body: { priority } });
}

export function fetchJobLog(id: string, signal?: AbortSignal) {
  return request<JobLog>("GET", `/jobs/${encode(id)}/log`, { signal });
}
