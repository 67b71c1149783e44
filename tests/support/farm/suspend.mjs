// Suspends a process.

import { readdirSync, readFileSync } from "node:fs";
import { until } from "../wait.mjs";

/** Sends SIGSTOP, and waits until all threads have stopped. SIGCONT resumes them. */
export async function suspend(child) {
  child.kill("SIGSTOP");
  const isStopped = (thread) => {
    try {
      return /^State:\s+T/m.test(readFileSync(`/proc/${child.pid}/task/${thread}/status`, "utf8"));
    } catch {
      // The thread has just ended.
      return true;
    }
  };
  await until("the process has stopped", () => readdirSync(`/proc/${child.pid}/task`).every(isStopped), 30, 1);
}
