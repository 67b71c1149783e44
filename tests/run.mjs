// Runs every .mjs and .sh file in a folder as a test or benchmark, and prints a summary. Nothing is retried.
//
//   node tests/run.mjs FOLDER [OPTIONS]
//
//   --recursive          include the subfolders
//   --only NAME,NAME     only these tests or subfolders; a test's name is its file name without the extension
//   --changed REV        only the tests that the changes since a Git revision affect
//   --size short|full    the default is `short` with --changed, and otherwise `full`
//   --list               print the selection instead of running it
//   --args "ARGUMENTS"   further arguments for each test
//   --jobs N             the number of tests that run at once
//   --minutes N          the time limit of each test
//   --speed-limits       check speed limits if the binary is optimised, unless REELMESH_TEST_SHARED_MACHINE is 1
//
// Exit status 0 means passed, 3 means skipped (print "SKIPPED: reason" first), and anything else means failed.
// A test that leaves out a part prints "SKIPPED: reason" too, and then counts as skipped even with status 0.
// Tests run in the repository root, with the path of the binary in $REELMESH. A .mjs file also gets that path as its
// first argument. Set REELMESH yourself to test an existing binary instead of building one.
// The logs go to target/test-logs/FOLDER, and a JUnit report to target/test-logs/FOLDER.xml.
//
// A test declares what it needs in comment lines. A long test must have @seconds and @covers; the rest is optional.
//
//   @setup test python   groups for scripts/setup.sh, in addition to `run` and `web`
//   @build release       a profile for scripts/build.sh, or `none`; the default, and the short size, use `debug`
//   @args --rounds 20    further arguments, expanded by bash
//   @short --rounds 2    arguments that follow those at the short size
//   @minutes 90          the time limit at full size, instead of --minutes
//   @seconds 60          roughly how long the short size takes on two cores; the longest tests start first
//   @covers node/auth    files and folders that select it for --changed, besides the scripts that it imports or runs;
//                        **/NAME stands for the files with that name in any folder;
//                        the line can be repeated
//   @records             a changed Rust file with a record selects it too
//   @required            the release check fails if any part of it is skipped
//   @final               the release check runs it on the final commit, whatever has changed
//   @alone               no other test runs beside it, because it checks speed or memory, or makes its own load
//   @root                skip the test unless it runs as root

import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { readArguments } from "./support/arguments.mjs";
import { declaredSeconds, shortened, UsageError } from "./support/runner/declaration.mjs";
import { isOptimised, runCommand, runTests } from "./support/runner/execution.mjs";
import { changesSince, findTests, readIfExists } from "./support/runner/repository.mjs";
import { clock, failsRun, junitReport, summary, table } from "./support/runner/results.mjs";
import { changesAffecting, selectByName } from "./support/runner/selection.mjs";

/** @typedef {import("./support/runner/declaration.mjs").Test & { reason?: string }} Test */

const [options, folder] = readArguments("run.mjs FOLDER [OPTIONS]", {
  recursive: false,
  only: "",
  changed: "",
  size: "",
  list: false,
  args: "",
  jobs: 1,
  minutes: 15,
  "speed-limits": false,
  logs: "target/test-logs",
});

/** @type {() => Promise<boolean>} */
async function main() {
  const size = options.size || (options.changed ? "short" : "full");
  if (size !== "short" && size !== "full") throw new UsageError(`There is no size "${size}". Use short or full.`);

  const tests = selectTests();
  if (tests.length === 0) {
    console.log(`The changes since ${options.changed} affect no test in ${folder}.`);
    return true;
  }

  if (options.list || options.changed) printSelection(tests);
  return options.list || run(size === "short" ? tests.map(shortened) : tests);
}

/** @type {() => Test[]} */
function selectTests() {
  const tests = selectByName(findTests(folder, options.recursive), options.only);
  if (!options.changed) return tests;

  const changes = changesSince(options.changed);
  return tests.flatMap((test) => {
    const [first, ...others] = changesAffecting(test, changes, readIfExists);
    if (!first) return [];
    return [{ ...test, reason: others.length > 0 ? `${first.path} and ${others.length} more` : first.path }];
  });
}

/** @type {(tests: Test[]) => void} */
function printSelection(tests) {
  const heading = ["Test", "Short size", options.changed ? "Changed" : "File"];
  const rows = tests.map((test) => [test.name, clock(test.seconds), test.reason ?? test.file]);
  console.log(table([heading, ...rows, ["Total", clock(declaredSeconds(tests)), ""]]));
}

/** @type {(tests: Test[]) => Promise<boolean>} */
async function run(tests) {
  const logs = join(options.logs, basename(resolve(folder)));
  mkdirSync(logs, { recursive: true });

  const queue = tests
    .map((test) => ({ ...test, args: `${test.args} ${options.args}`, minutes: test.minutes ?? options.minutes }))
    .sort((first, second) => (second.seconds ?? 0) - (first.seconds ?? 0));
  const jobs = Math.min(options.jobs, queue.length);

  /** @type {Map<string, import("./support/runner/results.mjs").NamedResult>} */
  const byFile = new Map(tests.map(({ file, name }) => [file, { name, outcome: "not run" }]));
  await runTests(queue, {
    jobs,
    showsOutput: jobs === 1,
    environment,
    onResult: ({ file, name }, result, output) => {
      byFile.set(file, { name, ...result, output });
      writeFileSync(join(logs, `${name}.log`), output);
    },
  });

  const results = [...byFile.values()];
  writeFileSync(`${logs}.xml`, junitReport(folder, results));
  console.log(`\nSummary of ${folder} (logs in ${logs})\n${summary(results)}`);
  return !results.some(failsRun);
}

/** @type {(binary: string | undefined, isAlone: boolean) => NodeJS.ProcessEnv} */
function environment(binary, isAlone) {
  if (!options["speed-limits"] || !binary || process.env.REELMESH_TEST_SHARED_MACHINE) return {};
  return { REELMESH_TEST_SHARED_MACHINE: isOptimised(binary) && isAlone ? "0" : "1" };
}

await runCommand(main);
