// Tests storage that isn't what its path suggests: an archive that lost its marker or went back in time, and one folder
// of originals that two nodes share.
//
//   node tests/system/storage-identity.mjs PROGRAM
//
// @seconds 50

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { FarmCluster } from "../support/farm/cluster.mjs";
import { writeInFolder } from "../support/files.mjs";
import { jsonLines, temporaryFolder } from "../support/process.mjs";
import { folderSection, ONE_ARCHIVE } from "../support/storage/archives.mjs";
import { Steps } from "../support/storage/steps.mjs";
import { untilPasses } from "../support/wait.mjs";

const [, program] = readArguments("storage-identity.mjs PROGRAM");
const LIMIT_SECONDS = 90;

const work = temporaryFolder("storage-identity");
const nas = join(work, "nas");
const settings = `${ONE_ARCHIVE}\n[limits]\ndisk_reserve = "1MiB"\n${folderSection("nas", nas)}`;
const cluster = await FarmCluster.create(program, ["one", "two"], settings);
cluster.node("two").role = "learner";
await cluster.form();

const cli = async (...words) => jsonLines(await cluster.cli(...words, "--json"));
const eventually = (assertions) => untilPasses(assertions, LIMIT_SECONDS);
const alerts = async () => (await cluster.api("alerts")).items;
const archivedFiles = () =>
  readdirSync(nas, { recursive: true }).filter((path) => path.endsWith(".pdf") && !path.startsWith("."));

/** Uploads a document, which needs no rendering, and returns its ID. */
async function upload(name, ...options) {
  writeInFolder(join(work, name), randomBytes(1000));
  const events = await cli("upload", join(work, name), ...options);
  return events.find(({ event }) => event === "uploaded").video;
}

/** Stops the nodes, makes a change, and starts them again. */
async function whileStopped(change) {
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  change();
  await Promise.all(cluster.nodes.map((node) => node.start()));
}

const steps = new Steps(() => {
  for (const node of cluster.nodes) node.printLog();
});

const archived = await steps.run("an original is only in the archive", [], async () => {
  await eventually(async () => assert.ok((await cli("archives", "ls"))[0]?.is_available));
  await cluster.cli("originals", "archive", await upload("first.pdf", "--wait-safe"), "--to", "nas", "--wait");
});

const accepted = await steps.run(
  "an archive without its marker is accepted, but an empty folder isn't",
  [archived],
  async () => {
    await whileStopped(() => {
      rmSync(join(nas, ".reelmesh"), { recursive: true });
      renameSync(nas, join(work, "unmounted"));
      mkdirSync(nas);
    });
    await assert.rejects(cluster.cli("archives", "accept", "nas"), /only 0 of 1 sampled files/);
    assert.deepEqual(readdirSync(nas), []);

    renameSync(join(work, "unmounted"), nas);
    const [{ acceptance }] = await cli("archives", "accept", "nas");
    assert.deepEqual(acceptance, { had_marker: false, sampled_files: 1, found_files: 1 });

    const [{ original }] = await cli("show", "first.pdf");
    assert.equal(original.state, "safe");
    const own = readdirSync(join(nas, ".reelmesh/folders"), { recursive: true });
    assert.ok(
      own.some((path) => path.endsWith(".json")),
      `the index wasn't written again: ${own}`,
    );
  },
);

await steps.run("a file that a snapshot has lost is written again", [accepted], async () => {
  const snapshot = join(work, "snapshot");
  await whileStopped(() => cpSync(nas, snapshot, { recursive: true }));
  const id = await upload("second.pdf", "--wait-safe");
  await eventually(async () => assert.ok((await cli("archives", "ls"))[0].is_available));
  await cluster.cli("originals", "archive", id, "--to", "nas", "--keep", "--wait");

  await whileStopped(() => {
    rmSync(nas, { recursive: true });
    renameSync(snapshot, nas);
    assert.equal(archivedFiles().length, 1);
  });

  await eventually(async () => assert.equal(archivedFiles().length, 2));
  assert.deepEqual((await cli("deletions"))[0].holds, []);
});

await steps.run("a shared folder of originals raises an alert, and counts once", [archived], async () => {
  const before = await upload("third.pdf", "--wait-safe");
  const [one, two] = cluster.nodes.map((node) => join(node.data, "blobs"));
  await whileStopped(() => {
    rmSync(two, { recursive: true });
    symlinkSync(one, two);
  });
  const after = await upload("fourth.pdf");

  await eventually(async () => {
    const shared = (await alerts()).filter(({ name }) => name === "ReelmeshStorageShared");
    assert.deepEqual(shared.map(({ subject }) => subject).sort(), ["one", "two"]);
    assert.ok(shared.every(({ summary }) => summary.includes(one) && summary.includes(two)));

    for (const id of [before, after]) {
      const { original, blake3 } = await cluster.api(`videos/${id}`);
      assert.equal(original.state, "at_risk");
      assert.ok(existsSync(join(one, blake3.slice(0, 2), blake3)));
    }
  });
});

steps.finish();
