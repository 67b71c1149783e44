// Pure: decides from the attempts on a commit whether its release check has passed.

import { declaredSeconds } from "./declaration.mjs";
import { clock, failsRun, table } from "./results.mjs";

/** @typedef {import("./declaration.mjs").Test} Test */
/** @typedef {import("./results.mjs").Result} Result */
/**
 * One run of one test. A trial is a run for debugging, such as one of a subset.
 * @typedef {Result & { name: string, binaryHash: string, endedMs: number, isTrial: boolean }} Attempt
 */
/**
 * A test's current result, and its other attempts on the commit, with any binary.
 * @typedef {{ test: Test, result: Result, others: Attempt[] }} Row
 */

/**
 * Whether an attempt decides a test's result for a binary. A trial can fail a test, but never pass it.
 * @type {(attempt: Attempt, binaryHash: string) => boolean}
 */
export const countsFor = (attempt, binaryHash) =>
  attempt.binaryHash === binaryHash && (!attempt.isTrial || isFailure(attempt));

/**
 * Takes each test's result from the last of its attempts that counts. `attempts` starts with the oldest.
 * @type {(tests: Test[], attempts: Attempt[], counts: (attempt: Attempt) => boolean) => Row[]}
 */
export function rowsOf(tests, attempts, counts) {
  return tests.map((test) => {
    const own = attempts.filter((attempt) => attempt.name === test.name);
    const last = own.findLast(counts);
    return { test, result: last ?? { outcome: "not run" }, others: own.filter((attempt) => attempt !== last) };
  });
}

/** @type {(row: Row) => boolean} */
export const blocksRelease = ({ test, result }) => (test.isRequired ? result.outcome !== "passed" : failsRun(result));

/** @type {(rows: Row[]) => string} */
export function statusTable(rows) {
  const seconds = rows.reduce((sum, { result }) => sum + (result.seconds ?? 0), 0);
  const declared = declaredSeconds(rows.map((row) => row.test));

  return table([
    ["Test", "Result", "  Time", "Declared", "Notes"],
    ...rows.map((row) => [
      row.test.name,
      row.result.outcome,
      clock(row.result.seconds),
      clock(row.test.seconds),
      notes(row),
    ]),
    ["Total", "", clock(seconds), clock(declared), ""],
  ]);
}

/** @type {(row: Row) => string} */
function notes({ test, result, others }) {
  const failures = others.filter(isFailure).length;
  const interruptions = others.filter((attempt) => attempt.outcome === "interrupted").length;

  const parts = [
    result.detail,
    result.outcome === "skipped" && test.isRequired && "a release needs this test",
    failures > 0 && `FAILED BEFORE on this commit (${failures}×)`,
    interruptions > 0 && `interrupted before (${interruptions}×)`,
  ];
  return parts.filter(Boolean).join("; ");
}

/** @type {(result: Result) => boolean} */
const isFailure = ({ outcome }) => outcome === "failed" || outcome === "timed out";
