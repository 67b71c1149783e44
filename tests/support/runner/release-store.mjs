// Stores the attempts of the release check outside the repository, as COMMIT/BINARY_HASH/TEST-TIME.json and .log.
// Each attempt has its own files, so that no run overwrites the failure of another.

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { changesSince, readIfExists, recentCommits } from "./repository.mjs";
import { changesAffecting } from "./selection.mjs";

/** @typedef {import("./declaration.mjs").Test} Test */
/** @typedef {import("./release-status.mjs").Attempt} Attempt */

/** How far back the check looks for results. */
const COMMITS_MAX = 100;
/** Another compiler or dependency can change the result of any test. */
const SHARED_PATHS = ["Cargo.lock", "Cargo.toml", "rust-toolchain.toml"];

/** @type {(commit: string) => string} */
export const resultsFolder = (commit) =>
  join(process.env.XDG_STATE_HOME || join(homedir(), ".local/state"), "reelmesh/release-check", commit);

/**
 * The attempts on HEAD, and those on earlier commits if nothing that their test covers has changed since. The oldest
 * comes first.
 * @type {(tests: Test[]) => Attempt[]}
 */
export function currentAttempts(tests) {
  const [head, ...earlier] = recentCommits(COMMITS_MAX);
  const attempts = readAttempts(head);

  for (const commit of earlier.filter((commit) => existsSync(resultsFolder(commit)))) {
    const changes = changesSince(commit);
    if (changes.some(({ path }) => SHARED_PATHS.includes(path))) continue;

    const unaffected = tests.filter((test) => changesAffecting(test, changes, readIfExists).length === 0);
    const names = unaffected.filter((test) => !test.needsFinalBinary).map((test) => test.name);
    attempts.push(...readAttempts(commit).filter((attempt) => names.includes(attempt.name)));
  }
  return attempts.sort((first, second) => first.endedMs - second.endedMs);
}

/** @type {(commit: string) => Attempt[]} */
function readAttempts(commit) {
  const folder = resultsFolder(commit);
  if (!existsSync(folder)) return [];

  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".json"))
    .map((path) => JSON.parse(readFileSync(join(folder, path), "utf8")));
}

/** @type {(attempt: Attempt, output: string) => void} */
export function saveAttempt(attempt, output) {
  const folder = join(resultsFolder(attempt.commit), attempt.binaryHash);
  const path = join(folder, `${attempt.name}-${attempt.endedMs}`);
  mkdirSync(folder, { recursive: true });

  writeFileSync(`${path}.log`, output);
  writeFileSync(`${path}.part`, JSON.stringify(attempt), { flush: true });
  renameSync(`${path}.part`, `${path}.json`);
}
