// Opens data of released versions and compares the API's responses with those of the release: a data folder
// with unfinished uploads, a backup of the catalogue, archives, and a cluster with offline uploads.
// It also checks that the last release's commands, configuration keys and metrics still exist.
//
//     node tests/system/released.mjs target/debug/reelmesh [FOLDER] [--short]
//
// FOLDER has `data.tar.xz` and `data.toml` of a release; by default, all folders in tests/released are
// tested. With --short, each data folder is compared only once, at the newest format level and after a restart.
// Only the newest release's uploads and backups are then checked, and no archive is imported. The long test
// `released` checks everything, and kills each node during its migration.
//
// @setup test faults
// @seconds 120
// @args --short

import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { enterNamespaces, hasNamespaces } from "../support/farm/namespaces.mjs";
import { run } from "../support/process.mjs";
import { RELEASES } from "../support/released/baseline.mjs";
import { limitClock } from "../support/released/clock.mjs";
import { nodeOver, restoredNode, unpack, withoutCatalogue } from "../support/released/fixture.mjs";
import { checkSavedBackup, killDuringMigration } from "../support/released/migration.mjs";
import { checkCommands, checkConfigKeys } from "../support/released/names.mjs";
import { Reader, holds } from "../support/released/reader.mjs";
import { finishUploads } from "../support/released/uploads.mjs";
import { checkWithUsers } from "../support/released/users.mjs";

const usage = "released.mjs [PROGRAM] [FOLDER] [--short]";
const [{ short }, binary = "target/debug/reelmesh", given] = readArguments(usage, { short: false });
// The recorded clusters first dial their old ports, which a developer's own node may be using.
const program = hasNamespaces() ? await enterNamespaces(binary, { keepsTmp: true }) : binary;
const releases = "tests/released";

async function check(release, isFolderOnly) {
  const name = basename(release);
  const { work, json } = await unpack(release);
  const notes = await json("notes.json");
  if (notes.passwords) return checkWithUsers(program, release, work, json, { isShort: short, isFolderOnly });

  const [snapshot, restored] = [await json("snapshot.json"), await json("restored.json")];
  const lost = isFolderOnly ? undefined : await withoutCatalogue(work);
  const node = await nodeOver(program, release, work);
  if (!short) await killDuringMigration(node);
  await node.start();
  if (!short) await checkSavedBackup(node, join(work, "catalogue.backup"));
  await holds("the data folder", snapshot, (then) => new Reader(node.url).everything(then));
  console.log(`released: ${name}: the data folder says what it said`);
  if (isFolderOnly) return node.remove();

  const hello = await fetch(`${node.url}/api/v1/videos`, { headers: { Authorization: `Bearer ${notes.token}` } });
  assert.equal(hello.status, 200, "the API token is accepted");
  await finishUploads(node, notes, join(work, "files"));
  console.log(`released: ${name}: half uploads by tus and QUIC end with the bytes of their files`);

  const count = async (headers) => (await (await fetch(`${node.url}/api/v1/videos`, { headers })).json()).total;
  const all = await count({});
  const options = { env: { ...process.env, REELMESH_URL: node.url } };
  await run(node.program, ["cluster", "finalise"], options);
  assert.equal((await new Reader(node.url).json("/api/v1/cluster/level")).next, null, "the upgrade is finalised");
  await run(node.program, ["users", "add", "ana@studio.example", "--admin"], options);
  assert.equal(await count({}), undefined, "strangers see nothing any more");
  assert.equal(await count({ Authorization: `Bearer ${notes.token}` }), all, "a token of before sees what it saw");
  const { stdout } = await run(node.program, ["--json", "projects", "ls"], options);
  const projects = stdout
    .toString()
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  assert.deepEqual(
    projects.map((project) => [project.name, project.videos]),
    [["Library", all]],
  );
  console.log(`released: ${name}: the first administrator has everything of before in the project Library`);
  await node.remove();

  const second = await restoredNode(program, release, lost);
  delete restored.quic;
  await holds("the backup", restored, (then) => new Reader(second.url).everything(then));
  console.log(`released: ${name}: the backup is restored whole`);
  await second.remove();
}

limitClock();
checkConfigKeys();
await checkCommands(program);

const folders = given ? [given] : RELEASES.map((name) => join(releases, name));
if (!given) assert.deepEqual((await readdir(releases)).sort(), RELEASES.toSorted(), "RELEASES lists every folder");

// A check often waits for a node to start or render, so several run at once.
const queue = [...folders];
const checkQueue = async () => {
  while (queue.length > 0) {
    const folder = queue.shift();
    await check(folder, short && folder !== folders[0]);
  }
};
await Promise.all(Array.from({ length: short ? 2 : 3 }, checkQueue));
