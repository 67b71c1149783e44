// Starts pool workers as a render farm would, and inspects their processes.

import { readdirSync, readFileSync } from "node:fs";
import { isRunning, run, start } from "../process.mjs";
import { pause, until } from "../wait.mjs";
import { isPiece } from "./cluster.mjs";

export const NOBODY = 65534;
/** Runs a command without privileges, a home folder or any environment variable. */
export const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups", "env", "-i"];

export const runAsNobody = (...words) => run(AS_NOBODY[0], [...AS_NOBODY.slice(1), ...words], { cwd: "/" });

/** All live processes in the PID namespace. */
export const processes = () =>
  readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const status = readFileSync(`/proc/${pid}/status`, "utf8");
        const field = (name) => new RegExp(`^${name}:\\s+(\\S+)`, "m").exec(status)[1];
        const words = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
        const found = { pid: Number(pid), parent: Number(field("PPid")), user: Number(field("Uid")), words };
        return field("State") === "Z" ? [] : [{ ...found, isStopped: field("State") === "T" }];
      } catch {
        // The process has just exited.
        return [];
      }
    });

export const signalAll = (found, signal) => {
  for (const { pid } of found) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (error.code !== "ESRCH") throw error;
    }
  }
};

const signalChildren = (pids, signal) => {
  const children = processes().filter(({ parent }) => pids.includes(parent));
  signalAll(children, signal);
};

/** Time for a node to report a finished piece, and to start its next one. */
const NEXT_PIECE_MS = 500;

/**
 * Stops the render processes of the workers `pids()` in the middle of a piece, and returns the running pieces among
 * `runningJobs()`. Tiny videos would otherwise be finished before a test can interrupt them.
 */
export const freezeMidPiece = async (pids, runningJobs) => {
  const freeze = async () => {
    signalChildren(pids(), "SIGSTOP");
    const pieces = (await runningJobs()).filter(isPiece);
    // Also stops the processes that started during the request.
    signalChildren(pids(), pieces.length > 0 ? "SIGSTOP" : "SIGCONT");
    return pieces.length > 0 && pieces;
  };
  const pieces = await until("a worker is rendering a piece", freeze, 120, 10);

  // If a process was between two pieces, its node resumes it, and it would render the rest of the video.
  for (const end = Date.now() + NEXT_PIECE_MS; Date.now() < end; await pause(10)) signalChildren(pids(), "SIGSTOP");
  return pieces;
};

export class PoolWorker {
  output = "";

  /** Starts a worker without waiting. `command` is everything from the first environment variable or the program on. */
  constructor(cluster, pool, command) {
    Object.assign(this, { cluster, pool });
    const priority = `REELMESH_TEST_SHARED_MACHINE=${process.env.REELMESH_TEST_SHARED_MACHINE}`;
    this.child = start(AS_NOBODY[0], [...AS_NOBODY.slice(1), priority, ...command], { cwd: "/" });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on("data", (text) => {
        this.output += text;
      });
  }

  static launch(cluster, { pool, file }, ...options) {
    return new PoolWorker(cluster, pool, [cluster.program, "work", "--join-file", file, ...options]);
  }

  /** Starts a worker and waits until it can render. Start one at a time, because it is found as the pool's new name. */
  static async join(cluster, token, ...options) {
    const others = await cluster.workers(token.pool);
    return PoolWorker.launch(cluster, token, ...options).joined(others);
  }

  /** Waits for a worker that isn't one of `others`, and takes its name. */
  async joined(others = []) {
    const isNew = ({ id, encoders }) => encoders.length > 0 && !others.some((other) => other.id === id);
    const find = async () => {
      if (!isRunning(this.child)) throw new Error(`the worker exited:\n${this.output}`);
      return (await this.cluster.workers(this.pool)).find(isNew);
    };
    const { id, name } = await until("the worker has joined", find, 120);
    return Object.assign(this, { id, name });
  }

  /** Its entry in the pool; undefined once it is removed. */
  async record() {
    return (await this.cluster.workers(this.pool)).find(({ id }) => id === this.id);
  }

  freezeMidPiece() {
    return freezeMidPiece(
      () => [this.child.pid],
      () => this.cluster.runningOn(this.name),
    );
  }

  /** Waits until it exits by itself, and returns its exit code. */
  async exitCode() {
    await until("the worker has exited", () => !isRunning(this.child), 60);
    return this.child.exitCode;
  }
}
