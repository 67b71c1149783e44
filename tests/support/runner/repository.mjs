// Reads the tests and the state of the Git repository in the current directory.

import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseTest, UsageError } from "./declaration.mjs";
import { definesRecord } from "./selection.mjs";

/** @type {(folder: string, recursive: boolean) => import("./declaration.mjs").Test[]} */
export function findTests(folder, recursive) {
  const paths = readdirSync(folder, { recursive, encoding: "utf8" }).filter((path) => /\.(mjs|sh)$/.test(path));
  if (paths.length === 0) throw new UsageError(`${folder} contains no tests.`);

  const files = paths.sort().map((path) => join(folder, path));
  return files.map((file) => parseTest(file, readFileSync(file, "utf8")));
}

/** @type {import("./selection.mjs").ReadFile} */
export const readIfExists = (path) =>
  statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path, "utf8") : undefined;

/** @type {() => string} */
export const headCommit = () => git("rev-parse", "HEAD").trim();

/**
 * HEAD, followed by its ancestors.
 * @type {(count: number) => string[]}
 */
export const recentCommits = (count) => git("rev-list", `--max-count=${count}`, "HEAD").trim().split("\n");

/** @type {() => boolean} */
export const isClean = () => git("status", "--porcelain", "--untracked-files=normal") === "";

/**
 * The committed, uncommitted and untracked changes since a revision. A moved file counts with both paths.
 * @type {(revision: string) => import("./selection.mjs").Change[]}
 */
export function changesSince(revision) {
  const commit = commitOf(revision);
  const changed = gitPaths("diff", "--name-only", "--no-renames", commit, "--");
  const untracked = gitPaths("ls-files", "--others", "--exclude-standard");
  const existed = new Set(gitPaths("ls-tree", "-r", "--name-only", commit));

  /** @type {(path: string) => boolean} */
  const hasRecord = (path) =>
    definesRecord(readIfExists(path) ?? "") || (existed.has(path) && definesRecord(git("show", `${commit}:${path}`)));

  return [...changed, ...untracked].map((path) => ({ path, hasRecord: path.endsWith(".rs") && hasRecord(path) }));
}

/** @type {(revision: string) => string} */
function commitOf(revision) {
  const args = ["rev-parse", "--verify", "--end-of-options", `${revision}^{commit}`];
  const { status, stdout } = spawnSync("git", args, { encoding: "utf8" });
  if (status !== 0) throw new UsageError(`Git finds no revision "${revision}". Name a commit, branch or tag.`);
  return stdout.trim();
}

/** @type {(command: string, ...args: string[]) => string[]} */
function gitPaths(command, ...args) {
  const output = git(command, "-z", ...args);
  return output.split("\0").filter(Boolean);
}

/** @type {(...args: string[]) => string} */
function git(...args) {
  const { status, stdout, stderr, error } = spawnSync("git", args, { encoding: "utf8", maxBuffer: 1 << 28 });
  if (status !== 0) throw new UsageError(`git ${args.join(" ")} failed: ${error?.message ?? stderr.trim()}`);
  return stdout;
}
