// Pure: decides from the recorded attempts whether the release check has passed.

import { declaredSeconds } from "./declaration.mjs";
import { clock, failsRun, table } from "./results.mjs";

/** @typedef {import("./declaration.mjs").Test} Test */
/** @typedef {import("./results.mjs").Result} Result */
/**
 * One run of one test.
 * @typedef {object} AttemptDetails
 * @property {string} name
 * @property {string} commit
 * @property {string} binaryHash
 * @property {boolean} isOptimised
 * @property {number} endedMs
 * @property {boolean} isTrial A run for debugging, such as one of a subset.
 */
/** @typedef {Result & AttemptDetails} Attempt */
/**
 * A test's current result, and its other attempts on the same code, with any binary.
 * @typedef {{ test: Test, result: Result & Partial<AttemptDetails>, others: Attempt[] }} Row
 */

/**
 * Whether an attempt decides a test's result for a binary, given that nothing that the test covers has changed since.
 * A trial can fail a test, but never pass it. A result of another binary counts too, unless the test needs the final
 * binary, or the other one was a debug build, which checks no speed limits.
 * @type {(attempt: Attempt, test: Test, binaryHash: string) => boolean}
 */
export function countsFor(attempt, test, binaryHash) {
  if (attempt.isTrial && !isFailure(attempt)) return false;
  return attempt.binaryHash === binaryHash || (attempt.isOptimised && !test.needsFinalBinary);
}

/**
 * Takes each test's result from the last of its attempts that counts. `attempts` starts with the oldest.
 * @type {(tests: Test[], attempts: Attempt[], counts: (attempt: Attempt, test: Test) => boolean) => Row[]}
 */
export function rowsOf(tests, attempts, counts) {
  return tests.map((test) => {
    const own = attempts.filter((attempt) => attempt.name === test.name);
    const last = own.findLast((attempt) => counts(attempt, test));
    return { test, result: last ?? { outcome: "not run" }, others: own.filter((attempt) => attempt !== last) };
  });
}

/** @type {(row: Row) => boolean} */
export const blocksRelease = ({ test, result }) => (test.isRequired ? result.outcome !== "passed" : failsRun(result));

/** @type {(rows: Row[], commit: string) => string} */
export function statusTable(rows, commit) {
  const seconds = rows.reduce((sum, { result }) => sum + (result.seconds ?? 0), 0);
  const declared = declaredSeconds(rows.map((row) => row.test));

  return table([
    ["Test", "Result", "  Time", "Declared", "Notes"],
    ...rows.map((row) => [
      row.test.name,
      row.result.outcome,
      clock(row.result.seconds),
      clock(row.test.seconds),
      notes(row, commit),
    ]),
    ["Total", "", clock(seconds), clock(declared), ""],
  ]);
}

/** @type {(row: Row, commit: string) => string} */
function notes({ test, result, others }, commit) {
  const failures = others.filter(isFailure).length;
  const interruptions = others.filter((attempt) => attempt.outcome === "interrupted").length;

  const parts = [
    result.detail,
    result.commit && result.commit !== commit && `from ${result.commit.slice(0, 8)}`,
    result.outcome === "skipped" && test.isRequired && "a release needs this test",
    failures > 0 && `FAILED BEFORE with the same code (${failures}×)`,
    interruptions > 0 && `interrupted before (${interruptions}×)`,
  ];
  return parts.filter(Boolean).join("; ");
}

/** @type {(result: Result) => boolean} */
const isFailure = ({ outcome }) => outcome === "failed" || outcome === "timed out";
