// Renders long proxies and a subclip in pieces on pool workers, while the workers and the leader are killed and a piece
// is lost. Each proxy must have the bytes of one that a single node renders undisturbed.
//
//   node tests/system/long/media/file-pieces.mjs PROGRAM [--seconds 300] [--kills 12] [--short]
//
// Pieces stay in the origin for a minute after their file has ended, and no setting shortens that. With --short, the
// test doesn't wait for their deletion.
//
// @root
// @setup test
// @short --seconds 72 --kills 3 --short
// @seconds 45
// @covers crates/catalog/src/render/file_pieces.rs crates/catalog/src/render/plan/file.rs
// @covers node/render/src/runner/fetched_pieces.rs node/publish/src/service/cleanup.rs
// @covers crates/worker/src/write/pieces.rs crates/worker/src/jobs/file

import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import {
  attemptsIn,
  createEncodedSubclip,
  createProxy,
  isFilePiece,
  waitUntilRendered,
} from "../../../support/farm/files.mjs";
import { assertFrames, FRAME_RATE, makeNumberedVideo } from "../../../support/farm/frames.mjs";
import { enterNamespaces } from "../../../support/farm/namespaces.mjs";
import { NOBODY, PoolWorker, processes, signalAll } from "../../../support/farm/workers.mjs";
import { sha256 } from "../../../support/files.mjs";
import { run, stop, temporaryFolder } from "../../../support/process.mjs";
import { Restarts } from "../../../support/upgrade/restarts.mjs";
import { pause, until, untilPasses } from "../../../support/wait.mjs";

const WORKERS = 2;
/** Less than the time for a piece. */
const STEP_MS = 40;
const TIMECODE = "10:00:00:00";
/** Long segments keep the ladder cheap. The pieces of a file last 6 s with any segments. */
const SETTINGS = `[limits]
disk_reserve = "16MiB"
[render]
ladder = [{ height = 72, video_kbps = 100 }]
segment = "20s"
retry_backoff = "0s"
hardware = "never"`;

const usage = "file-pieces.mjs PROGRAM [--seconds N] [--kills N] [--short]";
const [options, binary] = readArguments(usage, { seconds: 300, kills: 12, short: false });
const program = await enterNamespaces(binary);

const say = (text) => console.log(`${Math.round(process.uptime())} s: ${text}`);
const source = join(temporaryFolder("source"), "interview.mp4");
const codecs = `-s 128x72 -c:v libx264 -preset ultrafast -g ${FRAME_RATE} -aac_coder fast -timecode ${TIMECODE}`;
const [cluster] = await Promise.all([
  FarmCluster.startWithoutSlots(program, ["a", "b", "c"], SETTINGS),
  makeNumberedVideo(source, 1, options.seconds, { codecs }),
]);
const token = await cluster.createPoolToken("farm");

/** All workers so far; the last ones are running. */
const workers = [];
const currentWorkers = () => workers.slice(-WORKERS);
function launchWorkers() {
  for (let count = 0; count < WORKERS; count += 1) {
    const prefix = `w${workers.length + 1}`;
    workers.push(Object.assign(PoolWorker.launch(cluster, token, "--slots", "1", "--name", prefix), { prefix }));
  }
}

async function download(from, path) {
  const response = await fetch(`${from.entry.url}/api/v1/${path}/download`);
  assert.equal(response.status, 200);
  return Buffer.from(await response.arrayBuffer());
}

/** The hash of the proxy that a single node renders. */
async function renderOnOneNode() {
  const single = await FarmCluster.create(program, ["single"], SETTINGS);
  await single.form();
  const { id } = await single.waitUntilReady(await single.send(source));
  const path = await createProxy(single, id);

  await waitUntilRendered(single, path);
  const hash = sha256(await download(single, path));
  await single.remove();
  return hash;
}

launchWorkers();
const video = await cluster.send(source);
const [expectedHash, { start_timecode }] = await Promise.all([renderOnOneNode(), cluster.waitUntilReady(video)]);
assert.equal(start_timecode, TIMECODE);

/** The jobs that a file's own job joins, including its audio. */
const partsOfFile = async () =>
  (await cluster.jobs(video)).filter((job) => isFilePiece(job) || job.kind === "proxy-audio");

/** Waits until the leader has split the newest file, and returns its parts. */
async function plannedParts() {
  await until("the file is split", async () => (await partsOfFile()).length > 1);
  return partsOfFile();
}

/** The parts that the catalogue knows to be in the origin. */
async function publishedParts() {
  const done = (await partsOfFile()).filter(({ state }) => state === "done");
  const { items } = await cluster.api("jobs?limit=200&unpublished=true");
  return done.filter(({ id }) => !items.some((job) => job.id === id));
}

let freezing;

/** Suspends the workers' render processes. It repeats that, because a worker resumes or starts one for each job. */
function freezeWorkers() {
  const isRender = ({ parent }) => currentWorkers().some(({ child }) => child.pid === parent);
  const freeze = () => signalAll(processes().filter(isRender), "SIGSTOP");
  freeze();
  freezing = setInterval(freeze, 20);
}

function resumeWorkers() {
  clearInterval(freezing);
  const all = processes().filter(({ user }) => user === NOBODY);
  signalAll(all, "SIGCONT");
}

/**
 * Returns with frozen workers, once `count` pieces are published and another is running. The workers render in short
 * steps until then, or they could finish all of these tiny pieces between two polls.
 */
async function freezeAfter(count) {
  const isRunningHere = ({ state, node }) =>
    state === "running" && currentWorkers().some(({ prefix }) => node.startsWith(`${prefix}-`));
  const step = async () => {
    resumeWorkers();
    await pause(STEP_MS);
    freezeWorkers();
    const published = (await publishedParts()).filter(isFilePiece);
    return published.length >= count && (await partsOfFile()).some(isRunningHere);
  };
  await until(`${count} pieces are published, and another is running`, step, 120, 0);
}

/** The `parts` that were started again after an attempt had finished them. A duplicate has the same epoch. */
function renderedAgain(parts) {
  const nodeLogs = cluster.nodes.map(({ name }) => readFileSync(join(cluster.folder, `${name}.log`), "utf8"));
  const log = [...nodeLogs, ...workers.map(({ output }) => output)].join("\n");
  const [started, finished] = [attemptsIn(log, "started"), attemptsIn(log, "finished")];
  const finishedParts = parts.filter(({ id }) => finished.some(({ job }) => job === id));
  assert.ok(finishedParts.length > parts.length / 2, "the logs have the finished attempts");

  const isRepeated = ({ job, epoch }) => started.some((later) => later.job === job && later.epoch > epoch);
  return parts.filter(({ id }) => finished.some((attempt) => attempt.job === id && isRepeated(attempt)));
}

/** The folders of the origin that have pieces of a file. */
function foldersOfPieces() {
  const parent = join(cluster.folder, "origin", "pulls", video);
  return (existsSync(parent) ? readdirSync(parent) : []).map((name) => join(parent, name));
}

async function assertProxy(path) {
  await waitUntilRendered(cluster, path);
  assert.equal(sha256(await download(cluster, path)), expectedHash, "the proxy equals that of a single node");
  assert.deepEqual(await partsOfFile(), []);
}

const deleteProxy = (path) => cluster.cli("proxies", "rm", path.split("/")[1]);
const kinds = (jobs) => jobs.map(({ kind }) => kind);

async function killLeader() {
  const leader = await new Restarts(cluster).leader();
  await leader.kill();
  await leader.start();
  await Promise.all(cluster.nodes.map((node) => node.ready()));
}

async function surviveKills() {
  say("A proxy survives the kills of its workers and of the leader.");
  const path = await createProxy(cluster, video);
  const parts = await plannedParts();
  const pieces = parts.filter(isFilePiece).length;
  assert.ok(pieces >= options.seconds / 12, `the proxy has only ${pieces} pieces`);

  const atRisk = new Set();
  for (let kill = 1; kill <= options.kills; kill += 1) {
    // The last pieces are left out, so that the proxy can't finish before the last kill.
    await freezeAfter(Math.ceil((kill * pieces * 0.6) / options.kills));
    if (kill % 2 === 0) {
      // The leader may hold any result that isn't published yet, and a handover can still bring another.
      const published = await publishedParts();
      await killLeader();
      const started = (await partsOfFile()).filter(({ started_at }) => started_at !== null);
      for (const { id } of started) if (!published.some((job) => job.id === id)) atRisk.add(id);
    } else {
      await Promise.all(currentWorkers().map(({ child }) => stop(child, "SIGKILL")));
      launchWorkers();
    }
    resumeWorkers();
  }

  await assertProxy(path);
  const repeated = renderedAgain(parts).filter(({ id }) => !atRisk.has(id));
  assert.deepEqual(kinds(repeated), [], "no finished piece is rendered again");
  await deleteProxy(path);
}

async function loseOnePiece() {
  say("A piece that is deleted from the origin is the only one that is rendered again.");
  const earlier = foldersOfPieces();
  const path = await createProxy(cluster, video);
  const parts = await plannedParts();
  await freezeAfter(2);

  const lost = (await publishedParts()).find(isFilePiece);
  const folder = foldersOfPieces().find((it) => !earlier.includes(it));
  const manifest = join(folder, "units", `${lost.kind.replace("proxy", "file")}.json`);
  rmSync(join(folder, JSON.parse(readFileSync(manifest)).piece.samples[0].name));
  resumeWorkers();

  await assertProxy(path);
  assert.deepEqual(kinds(renderedAgain(parts)), [lost.kind]);
  await deleteProxy(path);
}

async function cancelProxy() {
  say("Cancelling a proxy removes the jobs of its pieces.");
  const path = await createProxy(cluster, video);
  await freezeAfter(1);
  assert.ok(foldersOfPieces().length > 0);

  const own = (await cluster.jobs(video)).find(({ kind, state }) => kind === "proxy" && state === "waiting");
  assert.equal((await cluster.post(`jobs/${own.id}/cancel`)).state, "cancelled");
  resumeWorkers();
  assert.deepEqual(await partsOfFile(), []);
  assert.equal((await cluster.api(path)).status, "failed");
}

async function encodeSubclip() {
  say("An encoded subclip has exactly its frames.");
  // Neither end is at a keyframe.
  const [first, end] = [7, options.seconds * FRAME_RATE - 11];
  const path = await createEncodedSubclip(cluster, video, first, end);
  await plannedParts();
  await waitUntilRendered(cluster, path);

  const file = join(cluster.folder, "subclip.mp4");
  writeFileSync(file, await download(cluster, path));
  const count = "-v error -select_streams v:0 -count_frames -show_entries stream=nb_read_frames -of json";
  const { streams } = JSON.parse((await run("ffprobe", [...count.split(" "), file])).stdout);
  assert.equal(Number(streams[0].nb_read_frames), end - first);
  await assertFrames(file, 1, first, end);
}

async function assertNoPiecesAreLeft() {
  say("The pieces of published and cancelled files are deleted from the origin.");
  const filesIn = (folder) => {
    try {
      const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
      return entries.filter((entry) => entry.isFile()).map(({ name }) => name);
    } catch (error) {
      if (error.code !== "ENOENT") throw error;
      return ["a folder that is being deleted"];
    }
  };
  await untilPasses(() => assert.deepEqual(foldersOfPieces().flatMap(filesIn), []), 180);
}

await surviveKills();
await loseOnePiece();
await cancelProxy();
await encodeSubclip();
if (!options.short) await assertNoPiecesAreLeft();

await Promise.all(currentWorkers().map(({ child }) => stop(child)));
await cluster.remove();
say("Done.");
