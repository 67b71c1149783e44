// Compares archiving and restoring with rclone, on a SeaweedFS bucket and on a folder, and measures the node's memory.
//
//   node bench/scripts/cluster/archive.mjs PROGRAM [--rounds 3] [--files 4] [--size MIB] [--stores bucket,folder]
//
// For a short run, use --rounds 1 --size 256. Archiving ends when the archive's copies are verified, and restoring when
// the node has the verified files. The baselines are `rclone copy` with `rclone check --download`, and `rclone copy`.
//
// @build release
// @setup seaweedfs rclone

import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import {
  bucketSection,
  folderSection,
  startSeaweed,
  waitForArchives,
} from "../../../tests/support/storage/archives.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { watchMemory } from "../../support/process-usage.mjs";

const defaults = { rounds: 3, files: 4, size: 512, stores: "bucket,folder" };
const [options, program] = readArguments("archive.mjs PROGRAM [OPTIONS]", defaults);
/** A node's replication, which also restores, starts 3 s after the node. */
const SETTLE_MS = 3500;

const store = await startSeaweed();
const work = temporaryFolder("archive");
let targets = 0;

/** Creates a card of sidecar files, which need no rendering. */
async function makeCard(name, sizeMib) {
  const folder = join(work, name);
  mkdirSync(folder);
  for (let index = 0; index < options.files; index += 1)
    await run("sh", ["-c", `head -c ${sizeMib}M /dev/urandom >"$0"`, join(folder, `${index}.bin`)]);
  return { name, folder, sizeMib };
}

/** An unused place in a store: its section in cluster.toml, and its name for rclone. */
function newTarget(kind) {
  targets += 1;
  const name = `target-${targets}`;
  if (kind === "folder") return { section: folderSection("bench", join(work, name)), path: join(work, name) };
  return { section: bucketSection("bench", store.endpoint, name), path: `store:archive/${name}` };
}

const sync = () => run("sync", ["--file-system", work]);

/** Times `action`, without the writes that earlier ones left in the page cache. Also times it with a final `sync`. */
async function measure(action) {
  await sync();
  const began = performance.now();
  await action();
  const seconds = (performance.now() - began) / 1000;
  await sync();
  return { seconds, synced: (performance.now() - began) / 1000 };
}

async function withReelmesh(card, target) {
  const node = await TestNode.create(program, "bench", {
    settings: `[cluster]\ncopies = 1\n${target.section}`,
    scansPlugins: false,
  });
  const cli = (...words) => run(program, [...words, "--server", node.url]);
  await node.start();
  await cli("upload", "--wait-safe", card.folder);
  await node.encoders();
  // The restart leaves the upload out of the peak memory.
  await node.stop();
  await node.start();
  await Promise.all([waitForArchives(node, ["bench"]), pause(SETTLE_MS)]);
  const stopWatching = watchMemory(node.child.pid);
  const originals = (action, ...words) => cli("originals", action, "--card", card.name, "--wait", ...words);

  const archive = await measure(() => originals("archive", "--keep"));
  await originals("archive");
  const blobs = () => readdirSync(join(node.data, "blobs"), { recursive: true });
  await until("the node has deleted its copies", () => !blobs().some((path) => /\/[0-9a-f]{64}$/.test(path)));
  const restore = await measure(() => originals("restore"));
  const peakMib = stopWatching().node;
  await node.remove();
  await store.rclone("purge", target.path);
  return { archive, restore, peakMib };
}

async function withRclone(card, target) {
  const restored = join(work, "restored");
  const archive = await measure(async () => {
    await store.rclone("copy", card.folder, target.path);
    await store.rclone("check", "--download", card.folder, target.path);
  });
  const restore = await measure(() => store.rclone("copy", target.path, restored));
  rmSync(restored, { recursive: true });
  await store.rclone("purge", target.path);
  return { archive, restore };
}

function report(kind, card, ours, theirs) {
  const rate = (rounds, action, field) =>
    (options.files * card.sizeMib) / median(rounds.map((it) => it[action][field]));
  for (const action of ["archive", "restore"]) {
    const own = rate(ours, action, "seconds");
    const compare = (field) => {
      const other = rate(theirs, action, field);
      return `${other.toFixed(0)} MiB/s, ratio ${(own / other).toFixed(2)}`;
    };
    // In a bucket, the server decides when its data is durable.
    const withSync = kind === "bucket" && action === "archive" ? "" : `; with sync ${compare("synced")}`;
    console.log(`${kind}, ${action}: Reelmesh ${own.toFixed(0)} MiB/s; rclone ${compare("seconds")}${withSync}`);
  }
}

const [small, large] = [await makeCard("small", Math.ceil(options.size / 4)), await makeCard("large", options.size)];
await store.isWritable;
console.log(`${options.files} files of ${options.size} MiB; medians of ${options.rounds} alternating rounds.`);
console.log("Reelmesh syncs local files, and verifies a folder past the page cache. rclone does neither.");
for (const kind of options.stores.split(",")) {
  const [ours, theirs] = [[], []];
  for (let round = 0; round < options.rounds; round += 1) {
    const turns = [
      [withReelmesh, ours],
      [withRclone, theirs],
    ];
    for (const [trial, results] of round % 2 ? turns.reverse() : turns)
      results.push(await trial(large, newTarget(kind)));
  }
  report(kind, large, ours, theirs);
  const smallPeak = (await withReelmesh(small, newTarget(kind))).peakMib.toFixed(0);
  const largePeak = Math.max(...ours.map(({ peakMib }) => peakMib)).toFixed(0);
  console.log(
    `${kind}, peak memory: ${smallPeak} MiB for files of ${small.sizeMib} MiB, ${largePeak} MiB for ${large.sizeMib} MiB`,
  );
}
process.exit(0);
