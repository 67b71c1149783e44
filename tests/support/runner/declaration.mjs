// Pure: reads what a test declares in its comments. The top of tests/run.mjs describes the directives.

import { basename, dirname, parse } from "node:path";

/**
 * @typedef {object} Test
 * @property {string} file
 * @property {string} name
 * @property {string} subfolder
 * @property {string[]} setup
 * @property {string} build
 * @property {string} args
 * @property {string} short
 * @property {number | undefined} minutes
 * @property {number | undefined} seconds
 * @property {string[]} covers
 * @property {boolean} coversRecords
 * @property {boolean} needsRoot
 * @property {boolean} isRequired
 * @property {boolean} runsAlone
 * @property {boolean} needsFinalBinary
 */

const DIRECTIVES = [
  "setup",
  "build",
  "args",
  "short",
  "minutes",
  "seconds",
  "covers",
  "records",
  "root",
  "required",
  "alone",
  "final",
];

/** A mistake in the command line or in a test's directives. */
export class UsageError extends Error {}

/** @type {(file: string, source: string) => Test} */
export function parseTest(file, source) {
  /** @type {Map<string, string>} */
  const values = new Map();
  for (const [, key, value = ""] of source.matchAll(/^(?:\/\/|#) @(\w+)(?: +(.*))?$/gm)) {
    if (!DIRECTIVES.includes(key))
      throw new UsageError(`${file}: unknown @${key}. Use one of: ${DIRECTIVES.join(", ")}`);
    values.set(key, `${values.get(key) ?? ""} ${value}`.trim());
  }

  /** @type {(key: string) => string[]} */
  const words = (key) => values.get(key)?.match(/\S+/g) ?? [];

  /** @type {(key: string) => number | undefined} */
  const number = (key) => {
    if (!values.has(key)) return undefined;
    const value = Number(values.get(key));
    if (value > 0) return value;
    throw new UsageError(`${file}: @${key} must be a positive number.`);
  };

  return {
    file,
    name: parse(file).name,
    subfolder: basename(dirname(file)),
    setup: words("setup"),
    build: values.get("build") ?? "debug",
    args: values.get("args") ?? "",
    short: values.get("short") ?? "",
    minutes: number("minutes"),
    seconds: number("seconds"),
    covers: words("covers"),
    coversRecords: values.has("records"),
    needsRoot: values.has("root"),
    isRequired: values.has("required"),
    runsAlone: values.has("alone"),
    needsFinalBinary: values.has("final"),
  };
}

/**
 * The test at its short size, which needs no release build.
 * @type {(test: Test) => Test}
 */
export function shortened(test) {
  return {
    ...test,
    args: `${test.args} ${test.short}`,
    build: test.build === "release" ? "debug" : test.build,
    // The limit only ends a hung test. It leaves time for a debug binary, and for compiling a Rust test.
    minutes: 30 + Math.ceil((3 * (test.seconds ?? 0)) / 60),
  };
}

/** @type {(tests: Test[]) => number} */
export const declaredSeconds = (tests) => tests.reduce((sum, test) => sum + (test.seconds ?? 0), 0);
