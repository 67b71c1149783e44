// Uses the origin through a peer, and kills that peer during a write. Every video and subclip must get its exact frames,
// and no playlist may ever name a missing file. origin-faults.mjs breaks the peer's folder instead.
//
//   node tests/system/long/cluster/origin-peer.mjs PROGRAM [--only failover,restart,worker] [--rounds 12] [--seed N]
//
//   failover   Two nodes have the origin. The killed one stays down until the result is ready.
//   restart    One node has the origin, on its own disk. It is killed and started again.
//   worker     A permanent worker without access to the origin renders everything.
//
// Every third round interrupts the multipart upload of a subclip, and the others a segment of a video.
//
// @setup media
// @required
// @short --rounds 3
// @seconds 60
// @covers node/storage/src/origin node/publish/src node/render/src/outbox.rs node/src/app/origin.rs
// @covers node/src/commands/origin protocol/src/cluster/origin_peer.rs

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { existsSync, readdirSync, readlinkSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { FarmCluster, TINY_VIDEOS } from "../../../support/farm/cluster.mjs";
import { createProxy, waitUntilRendered } from "../../../support/farm/files.mjs";
import { assertFrames, FRAME_RATE, makeNumberedVideo } from "../../../support/farm/frames.mjs";
import { PlaylistMonitor, pathsIn } from "../../../support/farm/playlist-monitor.mjs";
import { suspend } from "../../../support/farm/suspend.mjs";
import { failsWith, jsonLines, run } from "../../../support/process.mjs";
import { pause } from "../../../support/wait.mjs";

const [options, program] = readArguments("origin-peer.mjs PROGRAM [OPTIONS]", {
  only: "failover,restart,worker",
  rounds: 12,
  seed: randomInt(2 ** 31),
});
const chance = seeded(options.seed);

const SECONDS = 10;
/** Each of the two renditions and the audio has a segment every two seconds. */
const SEGMENTS = 3 * (SECONDS / 2);
/** Filler data makes a lossless subclip of this video larger than three parts of a multipart upload. */
const LARGE = {
  number: 1000,
  seconds: 4,
  codecs: "-c:v libx264 -preset ultrafast -g 25 -b:v 64M -maxrate 64M -bufsize 8M -x264-params filler=1 -c:a aac",
};
const PART_BYTES = 8 * 2 ** 20;
/** A write can finish before the test has seen it. The round then starts again with a new file. */
const TRIES_MAX = 10;
const EXIT_UNREACHABLE = 4;

const began = Date.now();
const say = (text) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${text}`);

/**
 * Starts the voters a, b and c, of which `servers` have the origin. Only the last node renders; it is `worker` if
 * that is set. A single server has the origin in its data folder.
 */
async function startCluster(servers, worker) {
  const cluster = await FarmCluster.create(program, worker ? ["a", worker] : ["a", "b", "c"]);
  const isShared = servers.length > 1;
  cluster.origin = join(isShared ? cluster.folder : cluster.node(servers[0]).data, "origin");
  const location = isShared ? `url = "file://${cluster.origin}"\nshared = true\n` : "";
  cluster.settings = `${TINY_VIDEOS}\n[origin]\n${location}nodes = ${JSON.stringify(servers)}`;

  cluster.servers = servers.map((name) => cluster.node(name));
  cluster.renderer = cluster.nodes.at(-1);
  for (const node of cluster.nodes.slice(0, -1)) node.section = "slots = 0";
  if (worker) cluster.renderer.role = "worker";

  await cluster.form();
  if (!worker) cluster.entry = cluster.renderer;
  await cluster.renderer.encoders(cluster.nodes[0]);
  return cluster;
}

const checkOrigin = (cluster, node) =>
  run(program, ["origin", "check", "--json", "--config", cluster.config, "--node", node.name]);

/** Checks that `origin check` passes through a peer, with the same tests as on the peer itself. */
async function assertCheckPasses(cluster, server) {
  const outcomes = async (node) => {
    const { steps } = JSON.parse((await checkOrigin(cluster, node)).stdout);
    return steps.filter(({ outcome }) => outcome !== "skipped").map(({ name }) => name);
  };
  const throughPeer = await outcomes(cluster.renderer);
  for (const name of await outcomes(server)) assert.ok(throughPeer.includes(name), `${name} is not in ${throughPeer}`);
}

/** The origin writes a file as `NAME#NUMBER`, and renames it once it is complete. */
const isUnfinished = (path) => /\.(m4s|mp4|mov)#\d+$/.test(path);

function openFiles(node) {
  const folder = `/proc/${node.child.pid}/fd`;
  return readdirSync(folder).map((descriptor) => readlinkSync(join(folder, descriptor)));
}

/** Kills the server that has one of the `unfinished` files open, and returns it. Suspending first rules out a race. */
async function killWriter(cluster, unfinished) {
  await Promise.all(cluster.servers.map((node) => suspend(node.child)));
  const fileOf = (node) => openFiles(node).find((path) => isUnfinished(path) && unfinished(path));
  const victim = cluster.servers.find(fileOf);
  if (victim) {
    say(`killing ${victim.name}, which is writing ${relative(cluster.origin, fileOf(victim))}`);
    await victim.kill();
  }

  for (const node of cluster.servers) if (node !== victim) node.child.kill("SIGCONT");
  return victim;
}

/**
 * Kills the server that writes a file for which `isDue` is true, and returns it. `isDue` also gets the paths of all
 * files of `video`. Returns nothing if the video or subclip at `path` in the API is ready first.
 */
async function killDuringWrite(cluster, video, path, isDue) {
  let isReady = false;
  const ready = waitUntilRendered(cluster, path).then(() => {
    isReady = true;
  });

  for (; !isReady; await pause(1)) {
    const paths = ["hls", "pulls"].flatMap((folder) => pathsIn(join(cluster.origin, folder, video)));
    const matches = (file) => isDue(file, paths);
    const victim = paths.filter(isUnfinished).some(matches) && (await killWriter(cluster, matches));
    if (victim) return { victim, ready };
  }
  return {};
}

/** Interrupts a seeded segment of a new video. `recover` gets the killed node, and the promise that the video is ready. */
async function interruptVideo(cluster, recover) {
  const skipped = chance.below(SEGMENTS - 4);
  const isDue = (file, paths) => file.includes(".m4s") && paths.filter((it) => it.endsWith(".m4s")).length >= skipped;

  const video = await cluster.upload(SECONDS);
  const monitor = new PlaylistMonitor(cluster, cluster.origin, video);
  const { victim, ready } = await killDuringWrite(cluster, video, `videos/${video}`, isDue);
  monitor.forgetServed();
  if (victim) await recover(victim, ready);

  await cluster.assertRendered(video);
  await monitor.finish();
  return victim;
}

async function uploadLarge(cluster) {
  const file = join(cluster.folder, "large.mp4");
  await makeNumberedVideo(file, LARGE.number, LARGE.seconds, { codecs: LARGE.codecs });
  const video = await cluster.send(file);
  await cluster.waitUntilReady(video);
  return { video, subclips: 0 };
}

/** Requests a lossless subclip with a new range. Returns its path in the API, and a function that checks its file. */
async function createLargeSubclip(cluster) {
  cluster.large ??= await uploadLarge(cluster);
  const number = cluster.large.subclips++;
  const [first, end] = [number % 10, LARGE.seconds * FRAME_RATE - Math.floor(number / 10)];
  const subclip = { in_frame: first, out_frame: end, mode: "smart", render: true };
  const { id } = await cluster.post(`videos/${cluster.large.video}/clips`, subclip);

  const assertExact = async () => {
    const file = join(cluster.folder, "subclip.mp4");
    await cluster.cli("subclips", "download", id, "--output", file, "--force");
    assert.ok(statSync(file).size > 2 * PART_BYTES, "the subclip is too small for a multipart upload");
    await assertFrames(file, LARGE.number, first, end);
  };
  return { path: `clips/${id}`, assertExact };
}

/** Like `interruptVideo`, for the multipart upload of a subclip. */
async function interruptSubclip(cluster, recover) {
  const writtenBytes = chance.below(2) * PART_BYTES;
  const isDue = (file) => statSync(file, { throwIfNoEntry: false })?.size > writtenBytes;

  const { path, assertExact } = await createLargeSubclip(cluster);
  const { victim, ready } = await killDuringWrite(cluster, cluster.large.video, path, isDue);
  if (victim) await recover(victim, ready);

  await assertExact();
  return victim;
}

async function runRounds(cluster, recover) {
  for (let round = 1; round <= options.rounds; round += 1) {
    const interrupt = round % 3 === 0 ? interruptSubclip : interruptVideo;
    for (let tries = 1; !(await interrupt(cluster, recover)); tries += 1)
      assert.ok(tries < TRIES_MAX, "no server was seen writing");
  }
}

/** Checks that all results came from the node without the origin. */
async function assertOnlyRendererPublished(cluster) {
  const { items } = await cluster.api("jobs?limit=200&state=done");
  assert.deepEqual([...new Set(items.map(({ node }) => node))], [cluster.renderer.name]);
  assert.ok(!existsSync(join(cluster.renderer.data, "origin")));
}

async function failover() {
  const cluster = await startCluster(["a", "b"]);
  await assertCheckPasses(cluster, cluster.node("a"));

  let hasChecked = false;
  await runRounds(cluster, async (victim, ready) => {
    await ready;
    const survivor = cluster.servers.find((node) => node !== victim);
    if (!hasChecked) await assertCheckPasses(cluster, survivor);
    hasChecked = true;
    await victim.start();
  });

  await assertOnlyRendererPublished(cluster);
  await cluster.remove();
}

async function restart() {
  const cluster = await startCluster(["a"]);
  const [server] = cluster.servers;
  await assertCheckPasses(cluster, server);

  await runRounds(cluster, async (victim, ready) => {
    await pause(chance.below(3000));
    await victim.start();
    await ready;
  });
  await assertOnlyRendererPublished(cluster);

  await server.kill();
  const { stdout } = await failsWith(EXIT_UNREACHABLE, checkOrigin(cluster, cluster.renderer));
  const failure = jsonLines(stdout)[0].steps.find(({ outcome }) => outcome === "failed");
  say(`without its node: ${failure.seen}`);
  await cluster.remove();
}

async function worker() {
  const cluster = await startCluster(["a"], "w");

  const video = await cluster.upload(SECONDS);
  const monitor = new PlaylistMonitor(cluster, cluster.origin, video);
  await cluster.assertRendered(video);
  await monitor.finish();

  const file = join(cluster.folder, "proxy.mov");
  const proxy = await waitUntilRendered(cluster, await createProxy(cluster, video));
  await cluster.cli("proxies", "download", proxy.id, "--output", file);
  await assertFrames(file, 1, 0, SECONDS * FRAME_RATE);
  await (await createLargeSubclip(cluster)).assertExact();

  await assertOnlyRendererPublished(cluster);
  await cluster.remove();
}

console.log(`Repeat this run with --seed ${options.seed}.`);
const scenarios = { failover, restart, worker };
for (const name of options.only.split(",")) {
  assert.ok(name in scenarios, `there is no scenario "${name}"; use ${Object.keys(scenarios).join(", ")}`);
  say(name);
  await scenarios[name]();
}
say("done");
process.exit(0);
