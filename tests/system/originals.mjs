// Tests that originals stay identifiable and recoverable: after the loss of a node, the majority or the catalogue,
// and when a library is downloaded.
//
//   node tests/system/originals.mjs PROGRAM
//
// @setup test
// @seconds 90

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, copyFileSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { createServer, request as httpRequest } from "node:http";
import { basename, join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { FarmCluster, ONE_RENDITION } from "../support/farm/cluster.mjs";
import { assertExactFrames, makeNumberedVideo } from "../support/farm/frames.mjs";
import { blobPath, freeBox, sha256, writeInFolder } from "../support/files.mjs";
import { failsWith, jsonLines, run, start, stop, temporaryFolder } from "../support/process.mjs";
import { until, untilPasses } from "../support/wait.mjs";

const [, program] = readArguments("originals.mjs PROGRAM");
const [FAILED, REFUSED] = [1, 5];
const SECONDS = 2;
/** The first download of the interview stalls after this many bytes. */
const STALL_BYTES = 1 << 20;
const COMMENT = "Boom in shot";

const began = Date.now();
const say = (text) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${text}`);

const work = temporaryFolder("originals");
const sources = join(work, "sources");
const [INTERVIEW, CLIP, SIDECAR, EMPTY] = [
  "Entretien été.mp4",
  "A001/CLIP/C0001.MP4",
  "A001/CLIP/C0001M01.XML",
  "A001/CUEUP.XML",
];
const STORED = [INTERVIEW, CLIP, SIDECAR];
writeInFolder(join(sources, SIDECAR), "<clip/>");
writeInFolder(join(sources, EMPTY), "");
await makeNumberedVideo(join(sources, INTERVIEW), 1, SECONDS);
await makeNumberedVideo(join(sources, CLIP), 2, SECONDS);
appendFileSync(join(sources, INTERVIEW), freeBox(randomBytes(2 * STALL_BYTES)));

const hashOf = (file) => sha256(readFileSync(file));
const sortedIds = (items) => items.map(({ id }) => id).sort();
const eventsOf = (output, name) => jsonLines(output).filter(({ event }) => event === name);

/** Checks that `folder` has exactly the source files at `paths`, byte for byte. */
function assertHasSources(folder, paths) {
  const found = readdirSync(folder, { recursive: true }).filter((path) => statSync(join(folder, path)).isFile());
  assert.deepEqual(found.sort(), paths.toSorted());
  for (const path of paths) assert.equal(hashOf(join(folder, path)), hashOf(join(sources, path)), path);
}

/** Uploads the interview and the card, and returns the IDs by path. */
async function uploadSources(cluster) {
  const output = await cluster.cli("upload", "--json", "--wait-safe", join(sources, INTERVIEW), join(sources, "A001"));
  const uploaded = eventsOf(output, "uploaded");
  const idOf = (path) => uploaded.find((event) => event.path === join(sources, path)).video;
  return Object.fromEntries(STORED.map((path) => [path, idOf(path)]));
}

/** Uploads the sources, waits for their renders and adds a comment. Returns the IDs by path. */
async function fillLibrary(cluster) {
  const ids = await uploadSources(cluster);
  for (const path of [INTERVIEW, CLIP]) await cluster.waitUntilReady(ids[path]);
  await cluster.post(`videos/${ids[INTERVIEW]}/markers`, { text: COMMENT, in_frame: 5, author: "Ana" });
  return ids;
}

/** Checks that the library has just the two videos, and that the interview has its comment and plays. */
async function assertLibrary(cluster, ids) {
  assert.deepEqual(sortedIds((await cluster.api("videos")).items), [ids[INTERVIEW], ids[CLIP]].sort());
  const comments = (await cluster.api(`videos/${ids[INTERVIEW]}/markers`)).items;
  assert.deepEqual(
    comments.map(({ text }) => text),
    [COMMENT],
  );
  await assertExactFrames(cluster.entry.url, await cluster.waitUntilReady(ids[INTERVIEW]), 1, SECONDS);
}

async function assertOriginal(cluster, id, path) {
  const response = await fetch(`${cluster.entry.url}/api/v1/videos/${id}/original`);
  assert.equal(response.status, 200, path);
  assert.equal(sha256(Buffer.from(await response.arrayBuffer())), hashOf(join(sources, path)), path);
}

/** Starts a proxy for `node` that stalls the first response for `path`, and records the `Range` of each request for it. */
async function startStallingProxy(node, path) {
  const ranges = [];
  const server = createServer((request, response) => {
    const stalls = request.url === path && ranges.push(request.headers.range) === 1;
    const options = { method: request.method, headers: { ...request.headers, host: node.http } };
    const forwarded = httpRequest(node.url + request.url, options, async (answer) => {
      response.writeHead(answer.statusCode, answer.headers);
      if (stalls) response.write(Buffer.concat(await answer.toArray()).subarray(0, STALL_BYTES));
      else answer.pipe(response);
    });
    request.pipe(forwarded);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, ranges };
}

async function interruptedDownload(cluster, ids) {
  const output = join(work, "download");
  const proxy = await startStallingProxy(cluster.entry, `/api/v1/videos/${ids[INTERVIEW]}/original`);
  const words = ["download", "--all", "--json", "-o", output, "--server", proxy.url];
  const first = start(program, words);
  const partial = join(output, ".reelmesh-download/partial");
  const isStalled = (name) => statSync(join(partial, name), { throwIfNoEntry: false })?.size === STALL_BYTES;
  await until("the download has stalled", () => existsSync(partial) && readdirSync(partial).some(isStalled));
  await stop(first, "SIGKILL");
  assert.ok(!existsSync(join(output, "originals/Library", INTERVIEW)), "an incomplete file doesn't have its name");

  await run(program, words);
  assert.deepEqual(proxy.ranges.slice(1), [`bytes=${STALL_BYTES}-`]);
  assertHasSources(join(output, "originals/Library"), [...STORED, EMPTY]);
  const metadata = JSON.parse(readFileSync(join(output, "metadata/Library", `${INTERVIEW}.json`)));
  assert.deepEqual([metadata.video.id, metadata.comments.map(({ text }) => text)], [ids[INTERVIEW], [COMMENT]]);
  const checksumFiles = readdirSync(join(output, "ascmhl")).filter((name) => name.endsWith(".mhl"));
  const checksums = checksumFiles.map((name) => readFileSync(join(output, "ascmhl", name), "utf8")).join();
  for (const path of [...STORED, EMPTY])
    assert.ok(checksums.includes(`originals/Library/${path}<`), `${path} has a checksum`);

  const [summary] = eventsOf((await run(program, [...words, "--verify"])).stdout, "summary");
  assert.deepEqual([summary.downloaded, summary.missing], [0, 0]);
}

async function recoverWithPendingUpload() {
  const cluster = await FarmCluster.create(program, ["north-1", "south-1", "south-2"], ONE_RENDITION);
  await cluster.form();
  const [survivor, ...others] = cluster.nodes;
  await survivor.encoders();
  for (const node of others) await node.kill();
  await until("the node is disconnected", async () => !(await cluster.api("connection")).connected);
  const id = await cluster.send(join(sources, INTERVIEW));
  assert.equal((await cluster.waitUntilReady(id)).waiting_to_sync, true);
  assert.equal(await survivor.stop(), 0);

  const words = ["cluster", "recover", "--json", "--config", cluster.config, "--node", survivor.name];
  const { stdout, stderr } = await failsWith(REFUSED, run(program, words));
  const [report] = jsonLines(stdout);
  assert.deepEqual([report.waiting_to_sync, report.other_sites], [[INTERVIEW], ["south"]]);
  assert.match(stderr, /the link may be down/);
  await run(program, [...words, "--confirm-nodes-lost"]);
  await survivor.start();
  await untilPasses(async () => {
    const { items } = await cluster.api("videos");
    assert.deepEqual(
      items.map((video) => [video.id, video.waiting_to_sync]),
      [[id, false]],
    );
    assert.deepEqual(readdirSync(join(survivor.data, "offline")), []);
  }, 60);
  await assertOriginal(cluster, id, INTERVIEW);
  await assertExactFrames(survivor.url, await cluster.waitUntilReady(id), 1, SECONDS);
  await cluster.remove();
}

async function lostNode(cluster) {
  const [voter, learner] = cluster.nodes;
  cluster.entry = learner;
  const ids = await fillLibrary(cluster);
  cluster.entry = voter;
  const all = Object.values(ids).sort();
  const listed = async (state) => sortedIds(jsonLines(await cluster.cli("ls", "--json", "--original", state)));
  /** Checks that `ls` and the metrics report all originals as being in `state`. */
  const assertState = async (state) => {
    for (const filter of ["unreachable", "lost"]) {
      assert.deepEqual(await listed(filter), filter === state ? all : []);
      assert.equal(await cluster.metric(`reelmesh_originals_${filter}`), filter === state ? all.length : 0);
    }
    assert.deepEqual(await listed("unsafe"), state === "safe" ? [] : all);
    assert.equal(await cluster.metric("reelmesh_originals_under_replicated"), state === "safe" ? 0 : all.length);
    assert.equal((await cluster.api(`videos/${ids[INTERVIEW]}`)).original.state, state);
    assert.deepEqual(
      (await cluster.api("cards")).items.map((card) => card.safe_to_erase),
      [state === "safe"],
    );
  };
  const reaches = async (state) => {
    // Unlike the CLI, a request is cheap enough for polling.
    const hasState = async () => (await cluster.api(`videos/${ids[INTERVIEW]}`)).original.state === state;
    await until(`the interview is ${state}`, hasState, 60, 250);
    await untilPasses(() => assertState(state));
  };
  await reaches("safe");
  assert.equal((await cluster.api(`nodes/${learner.name}`)).sole_originals, all.length);
  const remove = (...options) => run(program, ["nodes", "rm", learner.name, ...options, "--server", voter.url]);
  assert.match((await failsWith(REFUSED, remove("--lost"))).stderr, /still responding/);

  await learner.kill();
  rmSync(learner.data, { recursive: true, maxRetries: 10 });
  await reaches("unreachable");
  await until("the node is offline", async () => (await cluster.api(`nodes/${learner.name}`)).state !== "up");
  assert.match((await failsWith(REFUSED, remove())).stderr, /--lost/);

  // For 30 s after its start, a node can't tell whether another one is lost.
  const removeLost = () =>
    remove("--lost", "--json").catch((error) => {
      if (!/has just started/.test(error.stderr)) throw error;
    });
  const [{ lost }] = jsonLines((await until("the node is removed", removeLost, 60, 1000)).stdout);
  assert.deepEqual(
    lost.map(({ id, filename }) => [id, filename]).sort(),
    STORED.map((path) => [ids[path], basename(path)]).sort(),
  );
  assert.deepEqual(
    (await cluster.api("nodes")).items.map(({ name }) => name),
    [voter.name],
  );
  await reaches("lost");
  await assertLibrary(cluster, ids);
  const download = await failsWith(FAILED, cluster.cli("download", "--all", "--json", "-o", join(work, "lost")));
  assert.deepEqual(
    eventsOf(download.stdout, "missing")
      .map(({ video }) => video)
      .sort(),
    all,
  );

  // The videos keep their IDs. A lost sidecar file is replaced on its card.
  const repaired = await uploadSources(cluster);
  assert.deepEqual([repaired[INTERVIEW], repaired[CLIP]], [ids[INTERVIEW], ids[CLIP]]);
  await reaches("safe");
  await assertLibrary(cluster, ids);
  for (const path of STORED) await assertOriginal(cluster, repaired[path], path);
  const [card] = (await cluster.api("cards")).items;
  assert.deepEqual([card.videos, card.other_files], [1, 2]);
  await cluster.remove();
}

/** Waits until retention has deleted a backup and the newest one has all files, and returns a copy of that one. */
async function scheduledBackup(node) {
  const folder = join(node.data, "backups");
  const names = await untilPasses(() => {
    const names = (existsSync(folder) ? readdirSync(folder) : []).filter((name) => name[0] !== ".").sort();
    const numbers = names.map((name) => Number(/_(\d{6})_\d{8}T\d{6}Z_\d+-files\.backup$/.exec(name)?.[1]));
    assert.ok(numbers[0] > 1, `the first backup is deleted: ${names}`);
    assert.deepEqual(numbers, [numbers[0], numbers[0] + 1], `the two newest backups are kept: ${names}`);
    assert.ok(names[1].endsWith(`_${STORED.length}-files.backup`), names[1]);
    return names;
  }, 90);
  const newest = join(folder, names[1]);
  assert.deepEqual(
    [folder, newest].map((path) => statSync(path).mode & 0o777),
    [0o700, 0o600],
  );
  const copy = join(work, "catalogue.backup");
  copyFileSync(newest, copy);
  return copy;
}

async function lostCatalogue(cluster, ids) {
  const node = cluster.entry;
  const backup = await scheduledBackup(node);
  for (const path of STORED) {
    const label = `${blobPath(node, (await cluster.api(`videos/${ids[path]}`)).blake3)}.json`;
    await untilPasses(() => {
      assert.ok(existsSync(label), `${path} has a label file`);
      const { files } = JSON.parse(readFileSync(label));
      const entries = files.map(({ id, project, name, card }) => [
        id,
        project,
        card ? `${card.name}/${card.path}` : name,
      ]);
      assert.deepEqual(entries, [[ids[path], "Library", path]]);
    });
  }
  assert.equal(await node.stop(), 0);
  for (const name of readdirSync(node.data)) if (name !== "blobs") rmSync(join(node.data, name), { recursive: true });

  const output = join(work, "extracted");
  await run(program, ["extract", node.data, "-o", output]);
  assertHasSources(join(output, "Library"), STORED);

  const [restored] = jsonLines(
    await cluster.run("restore", backup, "--json", "--config", cluster.config, "--node", node.name),
  );
  assert.deepEqual([restored.originals, restored.missing], [STORED.length, 0]);
  await node.start();
  await assertLibrary(cluster, ids);
  for (const path of STORED) await untilPasses(() => assertOriginal(cluster, ids[path], path));
}

// Both clusters start now, so that their timers run during the first scenarios.
const single = await FarmCluster.create(
  program,
  ["solo"],
  `${ONE_RENDITION}\n[cluster]\ncopies = 1\n[backup]\nevery = "10s"\nkeep = 2`,
);
await single.form();
const pair = await FarmCluster.create(program, ["voter", "learner"], `${ONE_RENDITION}\n[cluster]\ncopies = 1`);
// A render on the voter would give it a copy of the original.
pair.node("voter").section = "slots = 0";
pair.node("learner").role = "learner";
await pair.form();
const ids = await fillLibrary(single);

say("`download --all` resumes after it is killed.");
await interruptedDownload(single, ids);
say("`cluster recover` keeps an upload that is waiting to sync.");
await recoverWithPendingUpload();
say("The loss of a node with the only copies is reported, and uploading again repairs the videos.");
await lostNode(pair);
say("Without the catalogue, `extract` names the originals, and a scheduled backup restores the library.");
await lostCatalogue(single, ids);
say("Done.");
process.exit(0);
