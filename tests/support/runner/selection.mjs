// Pure: selects tests by name, or by the files that have changed.

import { basename, dirname, join } from "node:path";
import { UsageError } from "./declaration.mjs";

/** @typedef {import("./declaration.mjs").Test} Test */
/** @typedef {{ path: string, hasRecord: boolean }} Change */
/** @typedef {(path: string) => string | undefined} ReadFile */

const COMMENT_LINE = /^\s*(?:\/\/|#|\/?\*[* ]).*$/gm;
const SCRIPT_PATH = /(?<![\w./-])(?:\.\.?|tests|scripts)\/[\w./-]+\.(?:mjs|sh|py|c)\b/g;
/** It names the support files of all tests. */
const SETUP_SCRIPT = "scripts/setup.sh";

/**
 * The tests with the comma-separated names or subfolders in `only`, or all of them if it is empty.
 * @type {(tests: Test[], only: string) => Test[]}
 */
export function selectByName(tests, only) {
  if (!only) return tests;

  const selected = only.split(",").flatMap((name) => {
    const matches = tests.filter((test) => test.name === name || test.subfolder === name);
    if (matches.length > 0) return matches;

    const names = tests.map((test) => `  ${test.name.padEnd(20)} ${test.file}`);
    throw new UsageError(`There is no test "${name}". Valid names:\n${names.join("\n")}`);
  });
  return [...new Set(selected)];
}

/**
 * The changes that affect a test.
 * @type {(test: Test, changes: Change[], read: ReadFile) => Change[]}
 */
export function changesAffecting(test, changes, read) {
  const covered = [...test.covers, ...scriptsOf(test.file, read)];

  /** @type {(path: string) => boolean} */
  const isCovered = (path) => covered.some((pattern) => isMatch(pattern, path));

  return changes.filter((change) => isCovered(change.path) || (test.coversRecords && change.hasRecord));
}

/** @type {(pattern: string, path: string) => boolean} */
const isMatch = (pattern, path) =>
  pattern === path || pattern === `**/${basename(path)}` || path.startsWith(join(pattern, "/"));

/**
 * Whether Rust source defines a record, or implements its encoding.
 * @type {(source: string) => boolean}
 */
export const definesRecord = (source) =>
  /\bderive\([^)]*\bRecord\b|^\s*impl\b[^{;]*\b(?:Record|Encode|Decode)\b[^{;]*\bfor\b/m.test(source);

/**
 * A test's file, and the scripts that it imports or runs, directly or indirectly.
 * @type {(file: string, read: ReadFile) => Set<string>}
 */
function scriptsOf(file, read) {
  const scripts = new Set([file]);

  // The loop also visits the entries that it adds.
  for (const script of scripts) {
    const code = (read(script) ?? "").replace(COMMENT_LINE, "");
    for (const path of code.match(SCRIPT_PATH) ?? []) {
      if (path !== SETUP_SCRIPT) scripts.add(path.startsWith(".") ? join(dirname(script), path) : path);
    }
  }
  return scripts;
}
