// Runs every .mjs and .sh file in a folder as a test or benchmark, and prints a summary. Nothing is retried.
//
//   node tests/run.mjs FOLDER [--recursive] [--jobs N] [--minutes N] [--only NAME,NAME] [--args "ARGUMENTS"]
//
// A test's name is its file name without the extension; --only also accepts the name of a subfolder.
// Exit status 0 means passed, 3 means skipped (print "SKIPPED: reason" first), and anything else means failed.
// Tests run in the repository root, with the path of the binary in $REELMESH. A .mjs file also gets that path as its
// first argument. Set REELMESH yourself to test an existing binary instead of building one.
// The logs go to target/test-logs/FOLDER, and a JUnit report to target/test-logs/FOLDER.xml.
//
// A test declares what it needs in comment lines, all of them optional:
//
//   @setup test python   groups for scripts/setup.sh, in addition to `run` and `web`
//   @build release       a profile for scripts/build.sh, or `none`; the default is `debug`
//   @args --rounds 2     further arguments, expanded by bash
//   @minutes 90          the time limit, instead of --minutes
//   @seconds 60          roughly how long it takes; the longest tests start first
//   @root                skip the test unless it runs as root

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, parse, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readArguments } from "./support/arguments.mjs";

const SKIPPED = 3;
/** Time for a test to remove its nodes and mounts after SIGTERM. */
const GRACE_MS = 20_000;
/** The number of port ranges in support/process.mjs. */
const SLOTS = 10;
const DIRECTIVES = ["setup", "build", "args", "minutes", "seconds", "root"];

const defaults = { recursive: false, jobs: 1, minutes: 15, only: "", args: "", logs: "target/test-logs" };
const [options, folder] = readArguments("run.mjs FOLDER [OPTIONS]", defaults);
process.chdir(join(import.meta.dirname, ".."));

function usageError(message) {
  console.error(message);
  process.exit(2);
}

function readTest(path) {
  const file = join(folder, path);
  const test = { file, name: parse(path).name, subfolder: dirname(path), build: "debug", minutes: options.minutes };
  for (const [, key, value] of readFileSync(file, "utf8").matchAll(/^(?:\/\/|#) @(\w+)(?: +(.*))?$/gm)) {
    if (!DIRECTIVES.includes(key)) usageError(`${file}: unknown @${key}. Use one of: ${DIRECTIVES.join(", ")}`);
    test[key] = value || true;
  }
  return test;
}

function findTests() {
  const paths = readdirSync(folder, { recursive: options.recursive }).filter((path) => /\.(mjs|sh)$/.test(path));
  const tests = paths.sort().map(readTest);
  if (tests.length === 0) usageError(`${folder} contains no tests.`);
  if (!options.only) return tests;
  const selected = options.only.split(",").flatMap((name) => {
    const matches = tests.filter((test) => test.name === name || test.subfolder === name);
    if (matches.length > 0) return matches;
    const names = tests.map((test) => `  ${test.name.padEnd(20)} ${test.file}`);
    return usageError(`There is no "${name}" in ${folder}. Valid names:\n${names.join("\n")}`);
  });
  return [...new Set(selected)];
}

const prepared = new Map();

/** Runs a setup or build script, once for all the tests that need it. */
function prepareOnce(script, args, stdout) {
  const command = [script, ...args].join(" ");
  if (!prepared.has(command)) {
    const result = spawnSync(script, args, { stdio: ["inherit", stdout, "inherit"], encoding: "utf8" });
    if (result.signal === "SIGINT") process.exit(130);
    prepared.set(command, { command, ...result });
  }
  return prepared.get(command);
}

/** Installs and builds what a test needs. Returns a result if the test can't run. */
function prepare(test) {
  if (test.root && process.getuid() !== 0) return { outcome: "skipped", detail: "needs root" };
  if (test.setup || test.build !== "none") {
    const setup = prepareOnce("scripts/setup.sh", ["run", "web", ...(test.setup?.split(" ") ?? [])], "inherit");
    if (setup.status !== 0) return { outcome: "failed", detail: `${setup.command} failed` };
  }
  if (test.build !== "none") {
    const build = prepareOnce("scripts/build.sh", [test.build], "pipe");
    if (build.status !== 0) return { outcome: "failed", detail: `${build.command} failed` };
    test.binary = build.stdout.trim();
  }
}

/** Signals the process group of a test, which includes the processes that it started. */
function signalGroup(child, signal) {
  try {
    process.kill(-child.pid, signal);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}

function terminate(child) {
  signalGroup(child, "SIGTERM");
  const timer = setTimeout(() => signalGroup(child, "SIGKILL"), GRACE_MS);
  child.once("exit", () => clearTimeout(timer));
}

const running = new Set();
let interrupted = false;

async function execute(test, slot, showOutput) {
  const command = test.file.endsWith(".mjs") ? 'node "$0" "$REELMESH"' : 'bash "$0"';
  const child = spawn("bash", ["-c", `exec ${command} ${test.args ?? ""} ${options.args}`, test.file], {
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
    // TEST_SLOT gives each concurrent test its own range of ports.
    env: { ...process.env, REELMESH: test.binary, TEST_SLOT: String(slot) },
  });
  running.add(child);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text) => {
      output += text;
      if (showOutput) process.stdout.write(text);
    });
  }
  let timedOut = false;
  const limit = setTimeout(() => {
    timedOut = true;
    terminate(child);
  }, test.minutes * 60_000);

  const closed = once(child, "close");
  const [status, signal] = await once(child, "exit");
  clearTimeout(limit);
  running.delete(child);
  signalGroup(child, "SIGKILL");
  // A process that left the group can keep the pipes open.
  await Promise.race([closed, sleep(1000)]);

  if (timedOut) return { outcome: "timed out", detail: `limit: ${test.minutes} min`, output };
  if (status === 0) return { outcome: "passed", output };
  if (status !== SKIPPED) return { outcome: "failed", detail: signal ?? `exit status ${status}`, output };
  const reasons = [...output.matchAll(/SKIPPED: (.*)/g)].map(([, reason]) => reason);
  return { outcome: "skipped", detail: reasons.join("; ") || "no reason given", output };
}

const hasFailed = ({ result }) => !["passed", "skipped"].includes(result?.outcome);

async function runQueue(queue, slot, showOutput) {
  while (queue.length > 0 && !interrupted) {
    const test = queue.shift();
    console.log(`== ${test.name}: started`);
    const start = Date.now();
    test.result = await execute(test, slot, showOutput);
    test.elapsedSeconds = (Date.now() - start) / 1000;
    writeFileSync(join(logs, `${test.name}.log`), test.result.output);
    if (!showOutput && hasFailed(test)) console.log(`== ${test.name}: output\n${test.result.output}`);
    console.log(`== ${test.name}: ${test.result.outcome} (${Math.round(test.elapsedSeconds)} s)`);
  }
}

function printSummary(tests) {
  console.log(`\nSummary of ${folder} (logs in ${logs})`);
  for (const outcome of ["passed", "skipped", "failed", "timed out", "not run"]) {
    const matches = tests.filter(({ result }) => (result?.outcome ?? "not run") === outcome);
    const names = matches.map(({ name, result }) => (result?.detail ? `${name} (${result.detail})` : name));
    if (names.length > 0) console.log(`  ${names.length} ${outcome}: ${names.join(", ")}`);
  }
}

const escapeXml = (text) => text.replace(/[<&"]/g, (character) => `&#${character.charCodeAt(0)};`);

function junitReport(tests) {
  const cases = tests.map(({ name, elapsedSeconds = 0, result = { outcome: "not run" } }) => {
    const message = escapeXml([result.outcome, result.detail].filter(Boolean).join(": "));
    const tag = hasFailed({ result }) ? "failure" : "skipped";
    const content = result.outcome === "passed" ? "" : `<${tag} message="${message}"/>`;
    return `  <testcase name="${escapeXml(name)}" time="${elapsedSeconds}">${content}</testcase>\n`;
  });
  return `<testsuite name="${escapeXml(folder)}" tests="${tests.length}">\n${cases.join("")}</testsuite>\n`;
}

if (options.jobs > SLOTS) usageError(`--jobs is at most ${SLOTS}, because each job needs its own range of ports.`);
const tests = findTests();
const logs = join(options.logs, basename(resolve(folder)));
mkdirSync(logs, { recursive: true });
// Prepare everything first, so that no compiler or package manager competes with a running test.
for (const test of tests) test.result = prepare(test);

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  process.on(signal, () => {
    interrupted = true;
    running.forEach(terminate);
  });
}
const queue = tests.filter((test) => !test.result).sort((a, b) => (b.seconds ?? 0) - (a.seconds ?? 0));
const jobs = Math.min(options.jobs, queue.length);
await Promise.all(Array.from({ length: jobs }, (_, slot) => runQueue(queue, slot, jobs === 1)));
writeFileSync(`${logs}.xml`, junitReport(tests));
printSummary(tests);
// Wait until the output is written; process.exit would truncate a pipe.
process.stdout.write("", () => process.exit(tests.some(hasFailed) ? 1 : 0));
