// The administrator's procedures, as the manual describes them. A binary without `reelmesh deletions` gets those of
// its own manual.

import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, renameSync } from "node:fs";
import { join, relative } from "node:path";
import { erase, missingFrom, scan } from "./disks.mjs";
import { describe } from "./ledger.mjs";
import { onMachine, PROJECTS } from "./studio.mjs";
import { lock, restoreFromTrash } from "./work.mjs";

/** @typedef {import("./studio.mjs").Studio} Studio */
/** @typedef {import("../node.mjs").TestNode} TestNode */

/**
 * Founds a new cluster from a backup while the nodes are stopped. `source` has the arguments of `reelmesh restore`.
 * @type {(studio: Studio, source: string[]) => Promise<void>}
 */
export async function restoreCluster(studio, source) {
  const [first, ...others] = studio.nodes;
  await studio.cli("restore", ...source, "--keep-access", ...onMachine(first));
  await studio.cli("origin", "accept", ...onMachine(first));
  await first.start();

  for (const node of others) {
    const old = studio.path(studio.newName("old"));
    renameSync(node.data, old);
    mkdirSync(node.data);
    for (const part of ["blobs", "found"])
      if (existsSync(join(old, part))) cpSync(join(old, part), join(node.data, part), { recursive: true });
  }
  if (others.length > 0) await joinNodes(studio, others);
}

/** @type {(studio: Studio, nodes: TestNode[]) => Promise<void>} */
export async function joinNodes(studio, nodes) {
  for (const node of nodes)
    await node.start({ REELMESH_JOIN_TOKEN: await studio.cli("tokens", "create", "--role", "voter") });
  await studio.waitForNodes();
  await studio.cli("apply", studio.cluster.config);
}

/**
 * Brings an outdated catalogue up to date. The nodes first get time to act on it.
 * @param {Studio} studio
 */
export async function reconcile(studio) {
  await studio.waitForArchives();
  await studio.settle();

  for (const name of studio.archives) await takeOver(studio, name);
  await studio.settle();
  for (const node of studio.nodes) await importFound(studio, node);

  const needed = studio.ledger.required.filter((file) => !file.isOnCard && !file.trashedAtMs);
  await restoreFromTrash(studio, needed);
  for (const project of PROJECTS) if (studio.ledger.lockedDays(project) > 0) await lock(studio, project, 0);

  await deleteAgain(studio);
  await resumeDeletions(studio);
}

/**
 * Both commands can exit with 1 for files that were rightly deleted, so only the recovered files are checked.
 * @type {(studio: Studio, name: string) => Promise<void>}
 */
async function takeOver(studio, name) {
  if (studio.options.hasSafeguards) {
    await studio.attempt(["originals", "take-over", name, "--yes"]);
    return;
  }

  studio.log(`  delete ${name}/.reelmesh/cluster`);
  erase(studio.path(name, ".reelmesh/cluster"));
  await studio.settle();
  await studio.attempt(["originals", "import", name]);
}

/** @type {(studio: Studio, node: TestNode) => Promise<void>} */
async function importFound(studio, node) {
  const folder = join(node.data, "found");
  if (!existsSync(folder)) return;
  if (studio.options.hasSafeguards) {
    await studio.cli("found", "import", ...onMachine(node));
    return;
  }

  for (const { path, hash } of scan([folder])) {
    const file = studio.ledger.required.find((file) => file.hash === hash);
    if (!file) continue;

    const [project, fileOrCard = ""] = relative(folder, path).split("/");
    await studio.cli("upload", join(folder, project, fileOrCard), "--project", file.project, "--wait-safe");
  }
  erase(folder);
}

/**
 * An old catalogue still lists files that were deleted later. They are lost, and would fail every command on their
 * project.
 * @param {Studio} studio
 */
async function deleteAgain(studio) {
  const names = new Set(studio.ledger.required.map(({ name }) => name));
  const deleted = (await studio.json("ls", "--kind", "document")).filter(
    ({ filename }) => filename.endsWith(".pdf") && !names.has(filename),
  );
  if (deleted.length > 0) await studio.cli("rm", ...deleted.map(({ id }) => id));
}

/**
 * Ends all holds, and sometimes the notice periods. The clocks must be right.
 * @param {Studio} studio
 */
export async function resumeDeletions(studio) {
  const purges = studio.pick([true, false]);
  if (!studio.options.hasSafeguards) return;

  // The time can't be confirmed while a wrong clock has left the catalogue ahead.
  const { code } = await studio.attempt(["deletions", "resume", "--confirm-time", "--yes"]);
  if (code !== 0) await studio.retry(() => studio.cli("deletions", "resume", "--yes"));
  // A new hold can refuse this.
  if (purges) await studio.attempt(["deletions", "purge", "--yes"]);
}

/**
 * Recovers every required file, and compares its hash.
 * @param {Studio} studio
 */
export async function recoverAll(studio) {
  const { required } = studio.ledger;
  const output = studio.path("recovered");
  await restoreFromTrash(
    studio,
    required.filter((file) => !file.isOnCard),
  );

  await studio.attempt(["download", "--all", "-o", join(output, "library")]);
  const missing = missingFrom(required, [output]);
  const current = missing.filter((file) => !file.trashedAtMs);
  assert.ok(current.length === 0, `the library's download lacks ${describe(current)}`);
  if (missing.length === 0) return;

  // A card has one file per path, so its replaced files are read without the catalogue.
  for (const node of studio.nodes) await studio.attempt(["extract", node.data, "-o", join(output, node.name)]);
  const lost = missingFrom(missing, [output, ...studio.archives.map((name) => studio.path(name))]);
  assert.ok(lost.length === 0, `cannot recover ${describe(lost)}`);
}
