// Prepares and runs tests, each in its own process group and with a time limit.

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { UsageError } from "./declaration.mjs";
import { failsRun, resultOf } from "./results.mjs";

/** @typedef {import("node:child_process").ChildProcess} ChildProcess */
/** @typedef {import("./declaration.mjs").Test} Test */
/** @typedef {import("./results.mjs").Result} Result */
/**
 * @typedef {object} Options
 * @property {number} jobs
 * @property {boolean} showsOutput Whether to print all output at once, instead of only that of failed tests.
 * @property {(binary: string | undefined, isAlone: boolean) => NodeJS.ProcessEnv} environment Further variables for a test.
 * @property {(test: Test, result: Result, output: string) => void} onResult
 */

/** Time for a test to remove its nodes and mounts after SIGTERM. */
const GRACE_MS = 20_000;
const DEFAULT_MINUTES = 15;
/** The number of port ranges in support/process.mjs. */
const SLOTS = 10;

/** @type {Map<string, string | undefined>} */
const prepared = new Map();
/** @type {Set<ChildProcess>} */
const running = new Set();
let isInterrupted = false;

/**
 * Runs `main` in the repository root, and exits with 0 if it succeeds, 1 if it doesn't, and 2 after a usage error.
 * @type {(main: () => Promise<boolean> | boolean) => Promise<void>}
 */
export async function runCommand(main) {
  process.chdir(join(import.meta.dirname, "../../.."));

  try {
    process.exitCode = (await main()) ? 0 : 1;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    console.error(error.message);
    process.exitCode = 2;
  }

  // Wait until the output is written; process.exit would truncate a pipe.
  process.stdout.write("", () => process.exit());
}

/**
 * Runs the tests in order, except that with several jobs, those that must run alone come last.
 * After a signal, the remaining ones get no result.
 * @type {(tests: Test[], options: Options) => Promise<void>}
 */
export async function runTests(tests, options) {
  if (!Number.isInteger(options.jobs) || options.jobs < 1 || options.jobs > SLOTS) {
    throw new UsageError(`--jobs is at least 1 and at most ${SLOTS}, because each job needs its own ports.`);
  }

  // Prepare everything first, so that no compiler or package manager competes with a running test.
  const queue = tests.filter((test) => {
    const result = prepare(test);
    if (result) options.onResult(test, result, "");
    return !result;
  });

  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(signal, () => {
      isInterrupted = true;
      running.forEach(terminate);
    });
  }

  const alone = queue.filter((test) => test.runsAlone || options.jobs === 1);
  const together = queue.filter((test) => !alone.includes(test));
  await Promise.all(Array.from({ length: options.jobs }, (_, slot) => runQueue(together, slot, options)));
  await runQueue(alone, 0, { ...options, jobs: 1 });
}

/**
 * Installs groups of scripts/setup.sh, and returns whether that succeeded.
 * @type {(groups: string[]) => boolean}
 */
export const setUp = (groups) => prepareOnce("scripts/setup.sh", ["run", "web", ...groups], "inherit") !== undefined;

/**
 * Builds the binary unless REELMESH is set. Returns its path, or nothing if the build failed.
 * @type {(profile: string) => string | undefined}
 */
export const build = (profile) => prepareOnce("scripts/build.sh", [profile], "pipe");

/**
 * The binary doesn't report its profile, so every binary outside a folder named `debug` counts as optimised.
 * @type {(binary: string) => boolean}
 */
export const isOptimised = (binary) => basename(dirname(binary)) !== "debug";

/**
 * Installs and builds what a test needs. Returns a result if the test can't run.
 * @type {(test: Test) => Result | undefined}
 */
function prepare(test) {
  if (test.needsRoot && process.getuid?.() !== 0) return { outcome: "skipped", detail: "needs root" };

  const needsBinary = test.build !== "none";
  if ((needsBinary || test.setup.length > 0) && !setUp(test.setup)) {
    return { outcome: "failed", detail: ["scripts/setup.sh run web", ...test.setup, "failed"].join(" ") };
  }
  if (needsBinary && !build(test.build)) return { outcome: "failed", detail: `scripts/build.sh ${test.build} failed` };
}

/**
 * Runs a script once for all the tests that need it. Returns its output, or nothing if it failed.
 * @type {(script: string, args: string[], stdout: "inherit" | "pipe") => string | undefined}
 */
function prepareOnce(script, args, stdout) {
  const command = [script, ...args].join(" ");
  if (!prepared.has(command)) {
    const result = spawnSync(script, args, { stdio: ["inherit", stdout, "inherit"], encoding: "utf8" });
    if (result.signal === "SIGINT") process.exit(130);
    prepared.set(command, result.status === 0 ? (result.stdout ?? "").trim() : undefined);
  }
  return prepared.get(command);
}

/** @type {(queue: Test[], slot: number, options: Options) => Promise<void>} */
async function runQueue(queue, slot, options) {
  for (let test = queue.shift(); test && !isInterrupted; test = queue.shift()) {
    console.log(`== ${test.name}: started`);
    const start = Date.now();
    const { output, ...result } = await execute(test, slot, options);
    const seconds = (Date.now() - start) / 1000;

    options.onResult(test, { ...result, seconds }, output);
    if (!options.showsOutput && failsRun(result)) console.log(`== ${test.name}: output\n${output}`);
    console.log(`== ${test.name}: ${result.outcome} (${Math.round(seconds)} s)`);
  }
}

/** @type {(test: Test, slot: number, options: Options) => Promise<Result & { output: string }>} */
async function execute(test, slot, options) {
  const binary = test.build === "none" ? undefined : build(test.build);
  const command = test.file.endsWith(".mjs") ? 'node "$0" "$REELMESH"' : 'bash "$0"';
  const child = spawn("bash", ["-c", `exec ${command} ${test.args}`, test.file], {
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
    // TEST_SLOT gives each concurrent test its own range of ports.
    env: {
      ...process.env,
      REELMESH: binary,
      TEST_SLOT: String(slot),
      ...options.environment(binary, options.jobs === 1),
    },
  });
  running.add(child);

  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text) => {
      output += text;
      if (options.showsOutput) process.stdout.write(text);
    });
  }

  const minutes = test.minutes ?? DEFAULT_MINUTES;
  let hasTimedOut = false;
  const limit = setTimeout(() => {
    hasTimedOut = true;
    terminate(child);
  }, minutes * 60_000);

  const closed = once(child, "close");
  const [status, signal] = await once(child, "exit");
  clearTimeout(limit);
  running.delete(child);
  signalGroup(child, "SIGKILL");
  // A process that left the group can keep the pipes open.
  await Promise.race([closed, sleep(1000)]);

  if (hasTimedOut) return { outcome: "timed out", detail: `limit: ${minutes} min`, output };
  if (isInterrupted) return { outcome: "interrupted", output };
  return { ...resultOf(status, signal, output), output };
}

/** @type {(child: ChildProcess) => void} */
function terminate(child) {
  signalGroup(child, "SIGTERM");
  const timer = setTimeout(() => signalGroup(child, "SIGKILL"), GRACE_MS);
  child.once("exit", () => clearTimeout(timer));
}

/**
 * Signals the process group of a test, which includes the processes that it started.
 * @type {(child: ChildProcess, signal: NodeJS.Signals) => void}
 */
function signalGroup(child, signal) {
  try {
    if (child.pid) process.kill(-child.pid, signal);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ESRCH") throw error;
  }
}
