// Requests for jobs, nodes and join tokens.

import { encode, request } from "../api/client";
import type { ClusterLevel, Job, JobLog, JobState, JoinToken, Node, Page, Priority } from "../api/types";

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

/** Validity of join tokens created on the page. */
const TOKEN_VALID_S = 3600;

export function createToken(role: string) {
  return request<JoinToken>("POST", "/tokens", { body: { role, valid_for_s: TOKEN_VALID_S } });
}

export function fetchNode(name: string, signal?: AbortSignal) {
  return request<Node>("GET", `/nodes/${encode(name)}`, { signal });
}

export function drainNode(name: string, draining: boolean) {
  return request<Node>("POST", `/nodes/${encode(name)}/drain`, { body: { draining } });
}

export function removeNode(name: string) {
  return request<void>("DELETE", `/nodes/${encode(name)}`);
}

export function listNodes(signal?: AbortSignal) {
  return request<Page<Node>>("GET", "/nodes", { signal });
}

export function fetchLevel(signal?: AbortSignal) {
  return request<ClusterLevel>("GET", "/cluster/level", { signal });
}
