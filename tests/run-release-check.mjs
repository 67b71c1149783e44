// Runs every long test at its short size with one binary, and records the results for scripts/release.sh.
//
//   node tests/run-release-check.mjs [--only NAME,NAME] [--jobs N]
//   node tests/run-release-check.mjs --status
//
// The binary is REELMESH, or else a release build. It runs only the tests that have no valid pass: a pass stays
// valid until a commit changes a path that the test covers, except for tests that declare @final.
// --status runs nothing: it prints the recorded results, and succeeds if the check has passed on HEAD.

import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readArguments } from "./support/arguments.mjs";
import { sha256 } from "./support/files.mjs";
import { declaredSeconds, shortened, UsageError } from "./support/runner/declaration.mjs";
import { build, isOptimised, runCommand, runTests, setUp } from "./support/runner/execution.mjs";
import { blocksRelease, countsFor, rowsOf, statusTable } from "./support/runner/release-status.mjs";
import { currentAttempts, resultsFolder, saveAttempt } from "./support/runner/release-store.mjs";
import { findTests, headCommit, isClean } from "./support/runner/repository.mjs";
import { selectByName } from "./support/runner/selection.mjs";

/** @typedef {import("./support/runner/declaration.mjs").Test} Test */
/** @typedef {import("./support/runner/execution.mjs").Options} Options */
/** @typedef {import("./support/runner/release-status.mjs").Attempt} Attempt */
/** @typedef {{ path: string, hash: string, commit: string, isOptimised: boolean }} Binary */

const FOLDER = "tests/system/long";
const LOGS = "target/test-logs/long";
/** These variables change what some tests check, so the release check ignores them. */
const OVERRIDES = [
  "CLIP",
  "COUNT",
  "FIRST",
  "FOLDER",
  "MINUTES",
  "OPTIMISED",
  "PIXELS",
  "PROPTEST_CASES",
  "PROPTEST_RNG_SEED",
  "REELMESH_BLESS",
  "REELMESH_CASE",
  "REELMESH_SEEDS",
  "SEEDS",
  "SIMULATION_SEEDS",
];

/** @type {(only: string, jobs: number) => Promise<boolean>} */
async function check(only, jobs) {
  for (const name of OVERRIDES) delete process.env[name];
  // A failed property test would write its seed into the tree, and no later result would count.
  process.env.PROPTEST_DISABLE_FAILURE_PERSISTENCE = "1";

  const tests = selectByName(findTests(FOLDER, true), only).map(shortened);
  const commit = headCommit();

  // Why the results say nothing about the commit. Such results aren't recorded.
  let mismatch = treeMismatch(commit);
  if (mismatch) console.log(`This run won't count for a release, because ${mismatch}.`);

  const binary = copyBinary();
  if (!mismatch && !commit.startsWith(binary.commit)) {
    mismatch = `the binary is from another commit (${binary.commit})`;
    console.log(`This run won't count for a release, because ${mismatch}.`);
  }

  const earlier = currentAttempts(tests);
  const canResume = !only && !mismatch;
  /** @type {(attempt: Attempt, test: Test) => boolean} */
  const isResumed = (attempt, test) => canResume && countsFor(attempt, test, binary.hash);
  const pending = rowsOf(tests, earlier, isResumed)
    .filter((row) => row.result.outcome !== "passed")
    .map((row) => row.test);

  /** @type {Attempt[]} */
  const attempts = [];
  mkdirSync(LOGS, { recursive: true });
  await runWith(binary, pending, jobs, ({ name }, result, output) => {
    const attempt = {
      ...result,
      name,
      commit,
      binaryHash: binary.hash,
      isOptimised: binary.isOptimised,
      endedMs: Date.now(),
      isTrial: only !== "",
    };
    attempts.push(attempt);
    writeFileSync(join(LOGS, `${name}.log`), output);

    mismatch ??= treeMismatch(commit);
    if (mismatch) console.log(`== ${name}: not recorded, because ${mismatch}`);
    else saveAttempt(attempt, output);
  });

  /** @type {(attempt: Attempt, test: Test) => boolean} */
  const isCurrent = (attempt, test) => attempts.includes(attempt) || isResumed(attempt, test);
  const rows = rowsOf(tests, [...earlier, ...attempts], isCurrent);
  console.log(`\n${statusTable(rows, commit)}\n\nThe logs are in ${mismatch ? LOGS : resultsFolder(commit)}.`);
  if (!binary.isOptimised) console.log("Speed and memory limits weren't checked, because this is a debug binary.");

  const blocking = rows.filter(blocksRelease).map((row) => row.test.name);
  const obstacle = mismatch ?? (only && "ONLY selects a subset");
  if (blocking.length > 0) console.log(`The release check failed: ${blocking.join(", ")}.`);
  else if (obstacle) console.log(`No test failed, but this run doesn't count for a release, because ${obstacle}.`);
  else console.log(`The release check has passed on ${commit}.`);

  return blocking.length === 0 && !obstacle;
}

/** @type {(commit: string) => string | undefined} */
function treeMismatch(commit) {
  if (headCommit() !== commit) return "HEAD has moved";
  if (!isClean()) return "the tree has uncommitted changes";
}

/**
 * Builds the binary if necessary, and copies it, so that no other build replaces it during the check.
 * @type {() => Binary}
 */
function copyBinary() {
  const original = setUp([]) && build("release");
  if (!original) throw new UsageError("There is no binary to test; see the error above.");

  const folder = mkdtempSync(join(tmpdir(), "reelmesh-release-check-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, "reelmesh");
  copyFileSync(original, path);

  const version = spawnSync(path, ["version", "--json"], { encoding: "utf8" });
  const commit = (version.status === 0 && JSON.parse(version.stdout).commit) || "unknown";

  return { path, hash: sha256(readFileSync(path)), commit, isOptimised: isOptimised(original) };
}

/** @type {(binary: Binary, tests: Test[], jobs: number, onResult: Options["onResult"]) => Promise<void>} */
async function runWith(binary, tests, jobs, onResult) {
  console.log(`Tests to run: ${tests.length}, which add up to about ${Math.ceil(declaredSeconds(tests) / 60)} min.`);

  // Otherwise, compiling would count towards the time of the first Rust tests.
  const needsRustTests = tests.some((test) => test.setup.includes("nextest"));
  if (needsRustTests && !setUp(["rust-tests"]))
    throw new UsageError("The Rust tests don't build; see the error above.");

  process.env.REELMESH = binary.path;
  /** @type {Options["environment"]} */
  const environment = (_, isAlone) => ({
    REELMESH_TEST_SHARED_MACHINE: binary.isOptimised && isAlone ? "0" : "1",
    TEST_HAS_RELEASE_BUILD: binary.isOptimised ? "1" : "0",
  });
  const requiredFirst = tests.toSorted((first, second) => Number(second.isRequired) - Number(first.isRequired));
  await runTests(requiredFirst, { jobs, showsOutput: false, environment, onResult });
}

/** @type {() => boolean} */
function printStatus() {
  const tests = findTests(FOLDER, true);
  const commit = headCommit();
  const attempts = currentAttempts(tests);

  const hashes = new Set(attempts.map((attempt) => attempt.binaryHash).reverse());
  const checks = [...hashes].map((hash) => rowsOf(tests, attempts, (attempt, test) => countsFor(attempt, test, hash)));
  const passed = checks.find((rows) => !rows.some(blocksRelease));

  if (checks.length > 0) console.log(`${statusTable(passed ?? checks[0], commit)}\n`);
  else console.log("No results are recorded for this commit. Start the check with `make release-check`.");
  console.log(`The release check ${passed ? "has" : "hasn't"} passed on ${commit}.`);
  return passed !== undefined;
}

const [options] = readArguments("run-release-check.mjs [--only NAME,NAME] [--jobs N] [--status]", {
  only: "",
  jobs: 1,
  status: false,
});
await runCommand(() => (options.status ? printStatus() : check(options.only, options.jobs)));
