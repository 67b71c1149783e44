// Child processes, ports and temporary folders of a script. All of them go when it ends, also after Ctrl-C.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const tasks = new Set();
let isPrepared = false;

/**
 * Calls `task` when the script ends, the newest first, and tells it whether the script has failed. It must be
 * synchronous. Returns a function that cancels it.
 */
export const atExit = (task) => {
  if (!isPrepared) {
    isPrepared = true;
    process.on("exit", (code) => {
      // A higher code is that of a signal.
      const hasFailed = code > 0 && code < 128;
      for (const task of [...tasks].reverse()) task(hasFailed);
    });
    // Without a handler, a signal would end the script before its tasks.
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"])
      process.on(signal, () => process.exit(128 + constants.signals[signal]));
  }
  tasks.add(task);
  return () => tasks.delete(task);
};

export const temporaryFolder = (name) => {
  const folder = mkdtempSync(join(tmpdir(), `reelmesh-${name}-`));
  atExit(() => removeFolder(folder));
  return folder;
};

/** Removes a folder, unless KEEP_WORK is set. */
export const removeFolder = (folder) => {
  if (!process.env.KEEP_WORK) rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
};

/** Starts a program that is killed when the script ends. If the script fails, it shows the end of the output. */
export const start = (command, args, options = {}) => {
  const child = spawn(command, args, { stdio: ["ignore", "pipe", "pipe"], ...options });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.on("data", (text) => {
      output = (output + text).slice(-4000);
    });
  const forget = atExit((hasFailed) => {
    killTree(child);
    if (hasFailed && output) console.error(`--- ${command}\n${output}`);
  });
  child.once("exit", forget);
  return child;
};

export const isRunning = (child) => Boolean(child) && child.exitCode === null && child.signalCode === null;

/** Sends a signal to a process and waits until it has ended. Returns its exit code. */
export const stop = async (child, signal = "SIGTERM") => {
  if (isRunning(child)) {
    const ended = once(child, "exit");
    child.kill(signal);
    await ended;
  }
  return child?.exitCode;
};

/** Kills a process with its children: a worker may outlive its node for a moment, and write into a removed folder. */
const killTree = (child) => {
  if (!isRunning(child)) return;
  // A stopped process starts no further children.
  child.kill("SIGSTOP");
  for (const thread of readdirSync(`/proc/${child.pid}/task`)) {
    try {
      const children = readFileSync(`/proc/${child.pid}/task/${thread}/children`, "utf8");
      for (const pid of children.split(" ").filter(Boolean)) process.kill(Number(pid), "SIGKILL");
    } catch {
      // The thread or the child has just ended.
    }
  }
  child.kill("SIGKILL");
};

/** Kills a process with its children, and waits until it has ended. */
export const killNow = (child) => {
  killTree(child);
  return stop(child, "SIGKILL");
};

/** Runs a program to its end and returns its `stdout` and `stderr`; fails if its exit code is not 0. */
export const run = async (command, args, options = {}) => {
  const running = promisify(execFile)(command, args, { maxBuffer: 1 << 28, ...options });
  const forget = atExit(() => killTree(running.child));
  return running.finally(forget);
};

/** Awaits a program from `run` that must fail with exit code `code`, and returns its `stdout` and `stderr`. */
export const failsWith = async (code, running) => {
  const result = await running.then((output) => ({ ...output, code: 0 }), (error) => error);
  if (result.code === code) return result;
  throw new Error(`expected exit code ${code}, but got ${result.code}\n${result.stdout}${result.stderr}`);
};

/** Parses output that has one JSON value per line. */
export const jsonLines = (text) => text.split("\n").filter(Boolean).map((line) => JSON.parse(line));

/** Runs a program whose output is shown. If it fails, the script ends with its exit code. */
export const step = async (command, args, env = {}) => {
  const child = spawn(command, args, { stdio: "inherit", env: { ...process.env, ...env } });
  // A browser test closes its browser at this signal.
  const forget = atExit(() => child.kill("SIGTERM"));
  const [code] = await once(child, "exit");
  forget();
  if (code !== 0) process.exit(code ?? 1);
};

const given = new Set();

// Scripts that run at the same time have ports of their own: one that is free may belong to a node that will start again.
// There is room for the slots 0 to 9.
const SLOT = process.env.TEST_SLOT;
const [FIRST_PORT, PORTS] = SLOT ? [20_000 + 1_250 * Number(SLOT), 1_250] : [20_000, 10_000];

/** Below the kernel's range of ephemeral ports, so that a restarted node finds its ports free again. */
export const freePort = async () => {
  for (;;) {
    const port = FIRST_PORT + Math.floor(Math.random() * PORTS);
    if (given.has(port)) continue;
    given.add(port);
    const server = createServer().listen(port, "127.0.0.1");
    const isFree = await new Promise((resolve) => {
      server.once("listening", () => resolve(true));
      server.once("error", () => resolve(false));
    });
    if (!isFree) continue;
    server.close();
    await once(server, "close");
    return port;
  }
};
