// Stores the attempts of the release check outside the repository, as COMMIT/BINARY_HASH/TEST-TIME.json and .log.
// Each attempt has its own files, so that no run overwrites the failure of another.

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

/** @typedef {import("./release-status.mjs").Attempt} Attempt */

/** @type {(commit: string) => string} */
export const resultsFolder = (commit) =>
  join(process.env.XDG_STATE_HOME || join(homedir(), ".local/state"), "reelmesh/release-check", commit);

/**
 * The attempts on a commit, starting with the oldest.
 * @type {(commit: string) => Attempt[]}
 */
export function readAttempts(commit) {
  const folder = resultsFolder(commit);
  if (!existsSync(folder)) return [];

  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".json"))
    .map((path) => JSON.parse(readFileSync(join(folder, path), "utf8")))
    .sort((first, second) => first.endedMs - second.endedMs);
}

/** @type {(commit: string, attempt: Attempt, output: string) => void} */
export function saveAttempt(commit, attempt, output) {
  const folder = join(resultsFolder(commit), attempt.binaryHash);
  const path = join(folder, `${attempt.name}-${attempt.endedMs}`);
  mkdirSync(folder, { recursive: true });

  writeFileSync(`${path}.log`, output);
  writeFileSync(`${path}.part`, JSON.stringify(attempt), { flush: true });
  renameSync(`${path}.part`, `${path}.json`);
}
