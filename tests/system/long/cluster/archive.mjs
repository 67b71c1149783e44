// Archives originals to a SeaweedFS bucket, a folder and a cold folder through the CLI, and uses, restores, repairs,
// deletes and imports them.
//
//   node tests/system/long/cluster/archive.mjs PROGRAM
//
// @setup test seaweedfs rclone ascmhl
// @required
// @seconds 70
// @covers node/storage/src/archive node/storage/src/origin node/storage/src/policies.rs crates/catalog/src/archive
// @covers crates/media/src/archive node/api/src/storage node/cli/src/storage node/src/app/archives.rs
// @covers tests/support/python/ascmhl-requirements.txt

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, ONE_RENDITION } from "../../../support/farm/cluster.mjs";
import { assertExactFrames, assertFrames, makeNumberedVideo } from "../../../support/farm/frames.mjs";
import { blobPath, freeBox, sha256, writeInFolder } from "../../../support/files.mjs";
import { failsWith, jsonLines, run, temporaryFolder } from "../../../support/process.mjs";
import {
  bucketSection,
  folderSection,
  ONE_ARCHIVE,
  startCountingProxy,
  startSeaweed,
  waitForArchives,
} from "../../../support/storage/archives.mjs";
import { Steps } from "../../../support/storage/steps.mjs";
import { until, untilPasses } from "../../../support/wait.mjs";

const [, program] = readArguments("archive.mjs PROGRAM");
const USAGE = 2;
const MIB = 1 << 20;
/** Ends a hung command, so that the other steps still run. */
const COMMAND_LIMIT_MS = 90_000;
const PYTHON = join(import.meta.dirname, "../../../../target/ascmhl/bin/python");
/** The code of `ascmhl-debug verify`, without the online update check of its launcher. */
const ASCMHL_VERIFY = "from ascmhl.commands import verify; verify()";
const COMMENT = "Boom in shot";

const [LARGE, SMALL] = ["A001/CLIP/C0001.MP4", "A001/CLIP/C0002.MP4"];
const [SIDECAR, EMPTY] = ["A001/CLIP/C0001M01.XML", "A001/CUEUP.XML"];
const [INTERVIEW, INTERRUPTED, COLD] = ["Entretien été #2.mp4", "interrupted.mp4", "cold.mp4"];
/** The card's files that are stored on nodes. */
const CARD = [LARGE, SMALL, SIDECAR];
const VIDEOS = [LARGE, SMALL, INTERVIEW, INTERRUPTED, COLD];
const numberOf = (path) => VIDEOS.indexOf(path) + 1;
const secondsOf = (path) => (path === LARGE ? 6 : 1);
/** Filler data makes the large video 45 MB, without making it slow to render. */
const PADDED_H264 =
  "-c:v libx264 -preset ultrafast -g 10 -b:v 60M -maxrate 60M -bufsize 3M -x264-params filler=1 -c:a aac";

const work = temporaryFolder("archive");
const [sources, nas, tape] = ["sources", "nas", "tape"].map((name) => join(work, name));
const source = (path) => join(sources, path);
/** The ID of each source file's video. */
const ids = {};

async function makeSources() {
  writeInFolder(source(SIDECAR), "<clip/>");
  writeInFolder(source(EMPTY), "");
  for (const path of VIDEOS)
    await makeNumberedVideo(
      source(path),
      numberOf(path),
      secondsOf(path),
      path === LARGE ? { codecs: PADDED_H264 } : {},
    );
  assert.ok(statSync(source(LARGE)).size > 40 * MIB);
  appendFileSync(source(INTERRUPTED), freeBox(randomBytes(21 * MIB)));
}

const [store] = await Promise.all([startSeaweed(), makeSources()]);
const proxy = await startCountingProxy(store.endpoint);
const settings = [
  ONE_ARCHIVE,
  ONE_RENDITION,
  bucketSection("bucket", proxy.endpoint, "studio"),
  folderSection("nas", nas),
  `${folderSection("tape", tape)}cold = true`,
];
let cluster = await FarmCluster.create(program, ["voter", "learner"], settings.join("\n"));
cluster.node("learner").role = "learner";
await cluster.form();

const execute = (...words) => run(program, [...words, "--server", cluster.entry.url], { timeout: COMMAND_LIMIT_MS });
/** Runs a command, and returns the JSON values that it prints. */
const cli = async (...words) => jsonLines((await execute(...words, "--json")).stdout);
const archive = (name, ...selection) => cli("originals", "archive", ...selection, "--to", name, "--wait");
const video = (path) => cluster.api(`videos/${ids[path]}`);
const hashOf = (file) => sha256(readFileSync(file));
const assertIsSource = (file, path) => assert.equal(hashOf(file), hashOf(source(path)), `${file} differs from ${path}`);

/** The path of a video's file in an archive. */
async function archivedPath(path, name) {
  const copy = (await video(path)).archive.copies.find((copy) => copy.archive === name);
  assert.ok(copy?.verified_at, `${path} is verified in ${name}`);
  return copy.path;
}

const blobsOf = async (path) => {
  const { blake3 } = await video(path);
  return cluster.nodes.map((node) => blobPath(node, blake3));
};

const assertFreed = (paths) =>
  untilPasses(async () => {
    for (const path of paths) assert.deepEqual((await blobsOf(path)).filter(existsSync), [], `${path} left the nodes`);
  }, 15);

const assertOnAllNodes = (paths) =>
  untilPasses(async () => {
    for (const path of paths) {
      assert.equal((await video(path)).copies.length, cluster.nodes.length, `copies of ${path}`);
      for (const blob of await blobsOf(path)) assertIsSource(blob, path);
    }
  });

const assertPlays = async (path) =>
  assertExactFrames(cluster.entry.url, await cluster.waitUntilReady(ids[path], 60), numberOf(path), secondsOf(path));

async function assertSubclip(path, first, end) {
  const file = join(work, `subclip-${numberOf(path)}.mp4`);
  await execute("subclips", "create", ids[path], "--in", `${first}`, "--out", `${end}`, "-o", file);
  await assertFrames(file, numberOf(path), first, end);
}

async function assertDownload(path) {
  const file = join(work, `download-${numberOf(path)}.mp4`);
  await execute("download", ids[path], "-o", file);
  assertIsSource(file, path);
}

/** Checks that a copy of an archive has the card as plain files, which the public `ascmhl` tool accepts. */
async function assertHasCard(root) {
  const project = join(root, "Library");
  const paths = readdirSync(join(project, "A001"), { recursive: true }).map((path) => `A001/${path}`);
  const files = paths.filter((path) => statSync(join(project, path)).isFile() && !path.startsWith("A001/ascmhl/"));
  assert.deepEqual(files.sort(), [...CARD, EMPTY].sort());
  for (const path of files) assertIsSource(join(project, path), path);
  await run(PYTHON, ["-c", ASCMHL_VERIFY, join(project, "A001")]);
}

/** Downloads the bucket's archive, or a file of it, to a new folder. */
async function downloadFromBucket(path = "") {
  const folder = temporaryFolder("bucket");
  await store.rclone("copy", `store:archive/studio/${path}`, folder);
  return folder;
}

/** Changes one byte of a file. */
function damage(file) {
  const bytes = readFileSync(file);
  bytes[bytes.length >> 1] ^= 0xff;
  chmodSync(file, 0o644);
  writeFileSync(file, bytes);
}

/** Verifies the small video's copy at one place, which must turn out to be damaged, and be repaired. */
async function assertRepairs(...place) {
  const [{ results, copies }] = await cli("originals", "verify", ids[SMALL], ...place);
  assert.deepEqual([results.repaired, results.damaged], [1, 0], JSON.stringify(copies));
}

const steps = new Steps(async () => {
  const { items } = await cluster.api("originals/archives").catch(() => ({}));
  console.log(JSON.stringify(items));
  for (const node of cluster.nodes) if (node.child) node.printLog();
});

const uploaded = await steps.run("a card and three videos are uploaded and rendered", [], async () => {
  const events = await cli("upload", "--wait-safe", ...["A001", INTERVIEW, INTERRUPTED, COLD].map(source));
  for (const path of [...VIDEOS, SIDECAR])
    ids[path] = events.find((it) => it.event === "uploaded" && it.path === source(path)).video;
  for (const path of VIDEOS) await cluster.waitUntilReady(ids[path]);
  await execute("comments", "create", ids[INTERVIEW], COMMENT, "--at", "5", "--as", "Ana");
  await assertOnAllNodes(Object.keys(ids));
});

await steps.run("`doctor` checks the archives", [], async () => {
  await store.isWritable;
  await waitForArchives(cluster.entry, ["bucket", "nas", "tape"]);
  // Its other checks depend on the machine.
  const doctor = run(program, ["doctor", "--json", "--config", cluster.config, "--node", "voter"]);
  const { stdout } = await doctor.catch((error) => error);
  const checks = jsonLines(stdout).filter(({ name }) => name === "archive");
  const namesWith = (outcome) => checks.filter((it) => it.outcome === outcome).map(({ seen }) => seen.split(":")[0]);
  assert.deepEqual([namesWith("ok").sort(), namesWith("failed")], [["bucket", "nas", "tape"], []], stdout);
});

const inFolder = await steps.run("a video moves to the folder", [uploaded], async () => {
  await archive("nas", ids[INTERVIEW]);
  const path = await archivedPath(INTERVIEW, "nas");
  assert.match(path, new RegExp(`^Library/\\d{4}-\\d\\d-\\d\\d/${INTERVIEW}$`));
  assertIsSource(join(nas, path), INTERVIEW);
  await assertFreed([INTERVIEW]);
});

await steps.run("it still plays, has its comment, and downloads", [inFolder], async () => {
  await assertPlays(INTERVIEW);
  const comments = (await cli("comments", "ls", ids[INTERVIEW])).map(({ text }) => text);
  assert.deepEqual(comments, [COMMENT]);
  await assertDownload(INTERVIEW);
});

const inBucket = await steps.run("the card moves to the bucket", [uploaded], async () => {
  const [{ changed }] = await archive("bucket", "--card", "A001");
  assert.equal(changed.files, CARD.length);
  await assertFreed(CARD);
});

await steps.run("the bucket has the card as plain files, and `ascmhl` verifies them", [inBucket], async () => {
  await assertHasCard(await downloadFromBucket());
});

await steps.run("a subclip reads only a part of the large file", [inBucket], async () => {
  proxy.received.clear();
  await assertSubclip(LARGE, 73, 87);
  const [read, size] = [proxy.received.get(`/archive/studio/Library/${LARGE}`), statSync(source(LARGE)).size];
  console.log(`  read ${read} of ${size} bytes`);
  assert.ok(read > 0 && read < 0.7 * size, JSON.stringify([...proxy.received]));
});

await steps.run("the large file downloads from the bucket", [inBucket], () => assertDownload(LARGE));

const restored = await steps.run("the card is restored", [inBucket], async () => {
  await cli("originals", "restore", "--card", "A001", "--wait");
  await assertOnAllNodes(CARD);
  assert.equal((await video(LARGE)).archive.state, "copied");
});

const copied = await steps.run("the card is copied to the folder, and `ascmhl` verifies it", [uploaded], async () => {
  await archive("nas", "--card", "A001", "--keep");
  await assertHasCard(nas);
});

await steps.run("`originals verify` repairs a file in the folder", [copied], async () => {
  damage(join(nas, "Library", SMALL));
  await assertRepairs("--archive", "nas");
  await assertHasCard(nas);
});

await steps.run("`originals verify` repairs a file in the bucket", [restored], async () => {
  const file = join(await downloadFromBucket(`Library/${SMALL}`), "C0002.MP4");
  damage(file);
  await store.rclone("copyto", "--ignore-times", file, `store:archive/studio/Library/${SMALL}`);
  await assertRepairs("--archive", "bucket");
  await assertHasCard(await downloadFromBucket());
});

await steps.run("`originals verify` repairs a copy on a node", [restored], async () => {
  const blob = blobPath(cluster.node("learner"), (await video(SMALL)).blake3);
  damage(blob);
  await assertRepairs("--node", "learner");
  assertIsSource(blob, SMALL);
});

await steps.run("uploading a card again repairs a file whose copies are all damaged", [], async () => {
  const path = "B001/data.bin";
  writeInFolder(source(path), randomBytes(MIB));
  const upload = async (option) => {
    const events = await cli("upload", option, source("B001"));
    const { video } = events.findLast(({ event }) => event === "uploaded");
    ids[path] ??= video;
    assert.equal(video, ids[path], "the file keeps its ID");
    return events;
  };
  await upload("--wait-safe");
  for (const option of ["--wait-safe", "--verify"]) {
    await assertOnAllNodes([path]);
    for (const blob of await blobsOf(path)) damage(blob);
    const { results } = (await upload(option)).find(({ event }) => event === "verified");
    assert.equal(results.damaged, cluster.nodes.length, option);
    // "Safe to erase" must already be true when the command returns.
    if (option === "--wait-safe") for (const blob of await blobsOf(path)) assertIsSource(blob, path);
  }
  await assertOnAllNodes([path]);
});

await steps.run("uploading a card again repairs undetected damage in the bucket", [], async () => {
  const path = "C001/index.bin";
  // The whole file is in the sample that identifies its card.
  writeInFolder(source(path), randomBytes(1000));
  const upload = async (option) => {
    const events = await cli("upload", option, source("C001"));
    return [events.findLast(({ event }) => event === "uploaded").video, events.at(-1).card];
  };
  const first = await upload("--wait-safe");
  ids[path] = first[0];
  await archive("bucket", "--card", "C001");
  await assertFreed([path]);
  const file = join(await downloadFromBucket(`Library/${path}`), "index.bin");
  damage(file);
  await store.rclone("copyto", "--ignore-times", file, `store:archive/studio/Library/${path}`);
  // `--wait-safe` fails once the nodes have freed their new copies, because the bucket then has the only one.
  assert.deepEqual(await upload("--verify"), first);
  await untilPasses(async () => assertIsSource(join(await downloadFromBucket(`Library/${path}`), "index.bin"), path));
});

const frozen = await steps.run("a video moves to the cold folder", [uploaded], async () => {
  await archive("tape", ids[COLD]);
  assertIsSource(join(tape, await archivedPath(COLD, "tape")), COLD);
  await assertFreed([COLD]);
});

await steps.run("a cold restore needs `--yes`", [frozen], async () => {
  assert.match((await failsWith(USAGE, execute("originals", "restore", ids[COLD]))).stderr, /cold storage.*--yes/s);
  assert.equal((await video(COLD)).archive.state, "archived");
  await cli("originals", "restore", ids[COLD], "--yes", "--wait");
  await assertOnAllNodes([COLD]);
});

await steps.run("a subclip restores a cold original by itself", [frozen], async () => {
  await archive("tape", ids[COLD]);
  await assertFreed([COLD]);
  await assertSubclip(COLD, 5, 20);
  assert.notDeepEqual((await video(COLD)).copies, []);
});

await steps.run("permanent deletion reaches the folder", [inFolder], async () => {
  const file = join(nas, await archivedPath(INTERVIEW, "nas"));
  await execute("rm", "--permanently", ids[INTERVIEW]);
  await execute("deletions", "purge", "--yes");
  await until(`${file} is deleted`, () => !existsSync(file));
});

const resumed = await steps.run("archiving and `--wait` continue after kill -9", [uploaded], async () => {
  let isHeld = false;
  proxy.hold = ({ url }) => {
    const isSecondPart = url.includes(INTERRUPTED) && /partNumber=2\b/.test(url);
    isHeld ||= isSecondPart;
    return isSecondPart;
  };
  const crash = async () => {
    await until("a multipart upload is in progress", () => isHeld);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    proxy.hold = () => false;
    for (const node of cluster.nodes) await node.start();
  };
  const results = await Promise.allSettled([archive("bucket", ids[INTERRUPTED]), crash()]);
  const errors = results.flatMap(({ reason }) => reason?.message ?? []);
  assert.deepEqual(errors, []);
  assertIsSource(join(await downloadFromBucket(await archivedPath(INTERRUPTED, "bucket")), INTERRUPTED), INTERRUPTED);
  await assertFreed([INTERRUPTED]);
});

await steps.run("permanent deletion reaches the bucket", [resumed], async () => {
  await execute("rm", "--permanently", ids[INTERRUPTED]);
  await execute("deletions", "purge", "--yes");
  await untilPasses(async () => {
    const { stdout } = await store.rclone("lsf", "--recursive", "--files-only", "store:archive/studio");
    assert.ok(!stdout.includes(INTERRUPTED) && stdout.includes(LARGE), stdout);
  });
});

const replaced = await steps.run("the cluster is lost, and a new node finds the folder", [], async () => {
  const lost = cluster;
  cluster = await FarmCluster.create(program, ["solo"], `${ONE_RENDITION}\n${folderSection("nas", nas)}`);
  await lost.remove();
  await cluster.form();
  await waitForArchives(cluster.entry, ["nas"]);
});

await steps.run("it imports the folder, and plays a video", [replaced, copied], async () => {
  const [imported] = await cli("originals", "import", "nas");
  assert.deepEqual([imported.files, imported.failed], [CARD.length, 0], JSON.stringify(imported));
  const [card] = await cli("cards", "ls");
  assert.deepEqual([card.name, card.videos, card.other_files], ["A001", 2, 2]);
  await assertPlays(SMALL);
});

await steps.run("it takes the folder over, and a policy gives an upload its second copy", [replaced], async () => {
  rmSync(join(nas, ".reelmesh/cluster"));
  await cli("storage", "policies", "create", "Backup", "--archive", "nas", "--keep-local");
  ids[COLD] = await cluster.send(source(COLD));
  await untilPasses(async () => {
    const { archive, original } = await video(COLD);
    assert.deepEqual([archive?.state, original?.available_copies, original?.shortfall], ["copied", 2, null]);
  });
  assertIsSource(join(nas, await archivedPath(COLD, "nas")), COLD);
  await assertOnAllNodes([COLD]);
});

steps.finish();
