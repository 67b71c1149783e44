// Archives a card to a stand-in for an LTFS tape, which seeks slowly, fails to write its index, and crashes.
//
//   node tests/system/long/cluster/tape.mjs PROGRAM
//
// @setup test fuse
// @root
// @required
// @seconds 70
// @covers node/storage/src/archive node/storage/src/origin/archive node/storage/src/mount.rs
// @covers node/storage/src/blob/bucket.rs node/storage/src/blob/replicate tests/support/storage/ltfs.py

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, ONE_RENDITION } from "../../../support/farm/cluster.mjs";
import { makeNumberedVideo } from "../../../support/farm/frames.mjs";
import { enterNamespaces, skip } from "../../../support/farm/namespaces.mjs";
import { blobPath, freeBox, sha256 } from "../../../support/files.mjs";
import { killNow, run, start, temporaryFolder } from "../../../support/process.mjs";
import { folderSection, ONE_ARCHIVE, waitForArchives } from "../../../support/storage/archives.mjs";
import { Steps } from "../../../support/storage/steps.mjs";
import { until } from "../../../support/wait.mjs";

const [, binary] = readArguments("tape.mjs PROGRAM");
if (!existsSync("/dev/fuse")) skip("this test needs /dev/fuse");
const program = await enterNamespaces(binary, { keepsTmp: true });

const LTFS = join(import.meta.dirname, "../../../support/storage/ltfs.py");
/** Longer than a bucket can stall, and than the interval at which markers are polled. */
const SEEK_SECONDS = 33;
const NAMES = ["C0001.MP4", "C0002.MP4", "C0003.MP4"];

const work = temporaryFolder("tape");
const [card, state, mountPoint] = ["A001", "state", "ltfs"].map((name) => join(work, name));
for (const folder of [card, state, mountPoint]) mkdirSync(folder);
const archiveFolder = join(mountPoint, "archive");

let ltfs;
async function mount() {
  ltfs = start("/usr/bin/python3", [LTFS, state, mountPoint]);
  await until("the tape is mounted", () => readFileSync("/proc/mounts", "utf8").includes(mountPoint));
}

async function crash() {
  await killNow(ltfs);
  await run("umount", ["--lazy", mountPoint]);
}

/** The tape's operations since the last call, without consecutive repetitions. */
function takeOperations() {
  const lines = readFileSync(join(state, "log"), "utf8").split("\n");
  writeFileSync(join(state, "log"), "");
  return lines.filter((line, index) => line && line !== lines[index - 1]);
}

for (const [index, name] of NAMES.entries()) {
  await makeNumberedVideo(join(card, name), index + 1, 1);
  appendFileSync(join(card, name), freeBox(randomBytes(6 << 20)));
}
await mount();

// The second tape is for the same drive. It is never loaded, so the node keeps polling for it.
const tapes = ["tape", "shelved"].map((name) => `${folderSection(name, archiveFolder)}cold = true\nnode = "drive"`);
mkdirSync(join(archiveFolder, ".reelmesh"));
writeFileSync(join(archiveFolder, ".reelmesh/archive.json"), JSON.stringify({ name: "tape", id: "first" }));

const cluster = await FarmCluster.create(
  program,
  ["drive", "other"],
  [ONE_ARCHIVE, ONE_RENDITION, ...tapes].join("\n"),
);
cluster.node("other").role = "learner";
await cluster.form();
await waitForArchives(cluster.entry, ["tape"]);
await cluster.cli("upload", "--wait-safe", card);

const videos = async () => (await cluster.api("videos")).items;
for (const { id } of await videos()) await cluster.waitUntilReady(id);

const originals = (...words) => cluster.cli("originals", ...words, "--card", "A001");
const status = async () => JSON.parse(await originals("status", "--json"));
const steps = new Steps(() => {});
let writeOrder;

await steps.run("the nodes keep their copies while the index can't be written", [], async () => {
  writeFileSync(join(state, "broken"), "");
  await originals("archive", "--to", "tape");
  const { archived, problems } = await until("archiving fails or ends", async () => {
    const found = await status();
    return (found.problems.length > 0 || !found.is_working) && found;
  });
  assert.equal(archived.files, 0);
  assert.match(problems.join(), /cannot write the tape's index/);
});

const archived = await steps.run("the card is archived", [], async () => {
  rmSync(join(state, "broken"));
  await until("the nodes have no copies", async () => (await status()).archived.files === NAMES.length, 60, 200);
  const isFreed = (video) => cluster.nodes.every((node) => !existsSync(blobPath(node, video.blake3)));
  await until("their files are deleted", async () => (await videos()).every(isFreed), 60, 200);

  // Each file is read back right after it is written.
  writeOrder = [...new Set(takeOperations().filter((line) => /^read .*\.MP4$/.test(line)))];
  assert.equal(writeOrder.length, NAMES.length);
});

await steps.run("a restore reads each file once and in order, despite a long seek", [archived], async () => {
  writeFileSync(join(state, "seek"), String(SEEK_SECONDS));
  await originals("restore", "--yes");

  let wasAvailable = true;
  const isRestored = async () => {
    const { items } = await cluster.api("originals/archives");
    wasAvailable &&= items.find(({ name }) => name === "tape").is_available;
    return (await videos()).every((video) => video.copies.length === cluster.nodes.length);
  };
  await until("both nodes have the card", isRestored, SEEK_SECONDS + 90, 500);
  assert.deepEqual({ wasAvailable, operations: takeOperations() }, { wasAvailable: true, operations: writeOrder });
});

await steps.run("the archived files survive a crash of LTFS", [archived], async () => {
  await crash();
  await mount();
  for (const { filename, archive } of await videos()) {
    const onTape = readFileSync(join(archiveFolder, archive.copies[0].path));
    assert.equal(sha256(onTape), sha256(readFileSync(join(card, filename))));
  }
});

await crash();
steps.finish();
