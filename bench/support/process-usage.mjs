// The CPU time and memory of a process and its children, from /proc.

import { readdirSync, readFileSync } from "node:fs";
import { sum } from "../../tests/support/statistics.mjs";

const TICKS_PER_SECOND = 100;
const SAMPLE_MS = 50;

/** A file in /proc; empty if its process or thread has just ended. */
function read(path) {
  try {
    return readFileSync(`/proc/${path}`, "latin1");
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes(error.code)) return "";
    throw error;
  }
}

const childrenOf = (pid) =>
  readdirSync(`/proc/${pid}/task`).flatMap((thread) => read(`${pid}/task/${thread}/children`).match(/\d+/g) ?? []);

/** The CPU time of a process, of its finished children and of its running ones. */
export function cpuSeconds(pid) {
  const ticks = (id) => sum(read(`${id}/stat`).split(") ").at(-1).split(" ").slice(11, 15).map(Number));
  return sum([pid, ...childrenOf(pid)].map(ticks)) / TICKS_PER_SECOND;
}

const mebibytes = (pid, field) =>
  Number(new RegExp(`${field}:\\s+(\\d+)`).exec(read(`${pid}/status`))?.[1] ?? 0) / 1024;

/**
 * Samples the resident memory of a node. Returns a function that stops sampling and returns the peaks in MiB: of the
 * `node`, of its largest `worker`, of all its `workers`, and of the node and its workers `together`.
 */
export function watchMemory(pid) {
  const peak = { node: 0, worker: 0, workers: 0, together: 0 };
  const sample = () => {
    const workers = childrenOf(pid);
    peak.node = mebibytes(pid, "VmHWM");
    peak.worker = Math.max(peak.worker, ...workers.map((worker) => mebibytes(worker, "VmHWM")));
    const resident = sum(workers.map((worker) => mebibytes(worker, "VmRSS")));
    peak.workers = Math.max(peak.workers, resident);
    peak.together = Math.max(peak.together, resident + mebibytes(pid, "VmRSS"));
  };
  const timer = setInterval(sample, SAMPLE_MS);
  return () => {
    clearInterval(timer);
    sample();
    return peak;
  };
}
