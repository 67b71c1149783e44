// Fills two nodes to their capacity and adds an empty one, which must take over some of their originals.
//
//   node tests/system/rebalance.mjs PROGRAM
//
// @seconds 25

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { FarmCluster } from "../support/farm/cluster.mjs";
import { blobPath, sha256, writeInFolder } from "../support/files.mjs";
import { jsonLines } from "../support/process.mjs";
import { Steps } from "../support/storage/steps.mjs";
import { untilPasses } from "../support/wait.mjs";

const [, program] = readArguments("rebalance.mjs PROGRAM");
/** These fill over 99 % of a small node, so it has an alert at once. It has to give two away to get below 75 %. */
const [FILES, FILE_BYTES] = [6, 3_480_000];

const cluster = await FarmCluster.create(program, ["one", "two", "three"], '[limits]\ndisk_reserve = "1MiB"');
for (const node of cluster.nodes.slice(1)) node.role = "learner";
const added = cluster.nodes.pop();
for (const node of cluster.nodes) node.section = 'capacity = "20MiB"';
added.section = 'capacity = "100MiB"';
await cluster.form();

const cli = async (...words) => jsonLines(await cluster.cli(...words, "--json"));
const files = [];

/** Uploads a card with one sidecar file, which needs no rendering. */
async function upload() {
  const [card, bytes] = [join(cluster.folder, `A00${files.length}`), randomBytes(FILE_BYTES)];
  writeInFolder(join(card, "data.bin"), bytes);
  const { video } = (await cli("upload", "--wait-safe", card)).find(({ event }) => event === "uploaded");
  files.push({ id: video, hash: sha256(bytes) });
}

/** Checks that exactly two nodes have each file, and that `storage` agrees. Returns the bytes on each node. */
async function assertTwoCopies() {
  const expected = Object.fromEntries(cluster.nodes.map(({ name }) => [name, 0]));
  for (const { id, hash } of files) {
    const { blake3, copies } = await cluster.api(`videos/${id}`);
    const holders = cluster.nodes.filter((node) => existsSync(blobPath(node, blake3)));
    assert.deepEqual(holders.map(({ name }) => name).sort(), copies.map(({ node }) => node).sort());
    assert.equal(holders.length, 2, `copies of ${id}`);
    for (const node of holders) {
      // The node can delete the file at any moment.
      const bytes = await readFile(blobPath(node, blake3)).catch(() => "");
      assert.equal(sha256(bytes), hash, `${id} on ${node.name}`);
      expected[node.name] += FILE_BYTES;
    }
  }
  const [{ nodes, total }] = await cli("storage");
  assert.deepEqual(Object.fromEntries(nodes.map((node) => [node.name, node.originals_bytes])), expected);
  assert.equal(total.originals_bytes, 2 * files.length * FILE_BYTES);
  return expected;
}

/** The nodes about whose disks `status` has an alert. */
async function fullNodes() {
  const [{ alerts }] = await cli("status");
  return alerts.flatMap((alert) => /^Node (\w+) .*(disk|capacity)/.exec(alert)?.[1] ?? []).sort();
}

const steps = new Steps(() => {
  for (const node of cluster.nodes) if (node.child) node.printLog();
});

const filled = await steps.run("two nodes are filled to their capacity", [], async () => {
  while (files.length < FILES) await upload();
});

await steps.run("`storage` shows their sizes", [filled], () => untilPasses(assertTwoCopies));

await steps.run("`status` has an alert for each", [filled], () =>
  untilPasses(async () => assert.deepEqual(await fullNodes(), ["one", "two"])),
);

const joined = await steps.run("an empty node joins", [filled], async () => {
  cluster.nodes.push(added);
  cluster.configure();
  await added.start({ REELMESH_JOIN_TOKEN: await cluster.cli("tokens", "create", "--role", "learner") });
  await cluster.apply();
});

const moved = await steps.run("old originals move to it", [joined], () =>
  untilPasses(async () => {
    const { one, two } = await assertTwoCopies();
    assert.ok(Math.max(one, two) <= (FILES - 2) * FILE_BYTES, `the full nodes have ${one} and ${two} bytes`);
  }, 60),
);

await steps.run("the alerts end", [moved], () => untilPasses(async () => assert.deepEqual(await fullNodes(), [])));

await steps.run("a new upload gets two copies", [moved], async () => {
  await upload();
  await untilPasses(assertTwoCopies);
});

steps.finish();
