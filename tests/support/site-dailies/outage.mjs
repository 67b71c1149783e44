// Makes dailies in lyon while the link is cut and nodes are killed at seeded points. Each video must end up with one
// proxy and one delivered file, and lyon must keep nothing that counts as an original of a project that excludes it.
//
//   node tests/support/site-dailies/outage.mjs PROGRAM [--seed N] [--sync-faults 3] [--without-checksums]
//
// `--without-checksums` saves the minute that the cards' checksum files take. The long test `sites` runs this.

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, parse } from "node:path";
import { readArguments } from "../arguments.mjs";
import { seeded } from "../chance.mjs";
import { assertExactFrames, assertFrames, FRAME_RATE, makeNumberedVideo } from "../farm/frames.mjs";
import { enterNamespaces } from "../farm/namespaces.mjs";
import { sha256 } from "../files.mjs";
import { jsonLines } from "../process.mjs";
import { pause, untilPasses } from "../wait.mjs";
import { deliveredFiles, filesWithPartOf, PRESETS, PROJECTS, startStudio } from "./studio.mjs";

const [options, binary] = readArguments("outage.mjs PROGRAM [OPTIONS]", {
  seed: randomInt(2 ** 31),
  "sync-faults": 3,
  "without-checksums": false,
});
const program = await enterNamespaces(binary, { keepsTmp: true });
const chance = seeded(options.seed);
console.log(`Repeat this run with --seed ${options.seed}.`);

const SECONDS = 2;
/** The longest wait is for a checksum file, which is written once its card has been unchanged for a minute. */
const WAIT_SECONDS = 120;

const began = Date.now();
const say = (text) => console.log(`${Math.round((Date.now() - began) / 1000)} s: ${text}`);
const settles = (assertions) => untilPasses(assertions, WAIT_SECONDS);
const hashOf = (file) => sha256(readFileSync(file));

const { cluster, origin, delivered, cutLink, restoreLink } = await startStudio(program);
const [berlin1, berlin2, lyon] = cluster.nodes;
const [inBerlin, inLyon] = [berlin1, lyon].map((node) => cluster.client(node));
const luc = cluster.client(lyon, await cluster.addUser("luc"));
await inBerlin.cli("projects", "member", PROJECTS.open, "luc", "editor");

// A source is a video to upload. `target` is its proxy's path in the delivery folders. It gets `id` from its upload,
// and `delivery` once its proxy has arrived.
const sources = [];
async function addSource(path, project) {
  const [file, number] = [join(cluster.folder, "sources", path), sources.length + 1];
  const folder = project === PROJECTS.restricted ? "restricted" : "all";
  const target = join(folder, dirname(path), "Proxy", `${parse(path).name}.mov`);
  const noise = `-vf noise=alls=40:allf=t:all_seed=${number} -c:v libx264 -preset ultrafast -g 25 -an`;

  mkdirSync(dirname(file), { recursive: true });
  await makeNumberedVideo(file, number, SECONDS, project === PROJECTS.excluded ? { codecs: noise } : {});
  sources.push({ file, name: basename(path), isOnCard: path.includes("/"), number, project, target });
  return sources.at(-1);
}

const early = await addSource("early.mp4", PROJECTS.open);
const earlySecret = await addSource("early-secret.mp4", PROJECTS.restricted);
const earlyExcluded = await addSource("B001/early-excluded.mp4", PROJECTS.excluded);
const withoutProxy = await addSource("without-proxy.mp4", PROJECTS.open);
const lastMinute = await addSource("last-minute.mp4", PROJECTS.open);
const card = [await addSource("A001/C0001.MP4", PROJECTS.open), await addSource("A001/C0002.MP4", PROJECTS.open)];
const secret = await addSource("secret.mp4", PROJECTS.restricted);
const excluded = await addSource("excluded.mp4", PROJECTS.excluded);
const held = await addSource("held.mp4", PROJECTS.open);
const late = await addSource("late.mp4", PROJECTS.open);
const offline = [...card, secret, excluded, held];
const CHECKSUM_FILES = ["all/A001/A001.mhl", "all/B001/B001.mhl"];

// A duplicate or a restricted proxy is a failure even if it is removed again.
const expectedFiles = [...sources.map(({ target }) => target), ...CHECKSUM_FILES];
setInterval(() => {
  const finished = deliveredFiles(delivered).filter((path) => !path.endsWith(".part"));
  for (const path of finished) assert.ok(expectedFiles.includes(path), `${path} was delivered`);
}, 50);

/** Uploads one source, or the sources of a card. */
async function upload(client, ...files) {
  const [{ file, isOnCard, project }] = files;
  const events = jsonLines(await client.cli("upload", "--json", isOnCard ? dirname(file) : file, "--project", project));
  for (const source of files) source.id = events.find((it) => it.event === "uploaded" && it.path === source.file).video;
}

/** Checks that the video has exactly the proxies that its rules ask for, and returns the one with `preset`. */
async function proxyOf(client, source, preset = PRESETS.proxy) {
  const { items } = await client.api(`videos/${source.id}/proxies`);
  const matches = items.filter((proxy) => proxy.preset === preset);
  const what = `${preset} of ${source.name} at ${client.node.name}: ${JSON.stringify(items)}`;
  assert.deepEqual(
    matches.map(({ status }) => status),
    ["ready"],
    what,
  );
  if (source.project !== PROJECTS.excluded) assert.equal(items.length, 1, what);
  return matches[0];
}

/** Runs a command with a new `--output` path that ends with `suffix`, and returns that path. */
async function download(client, suffix, ...command) {
  const path = join(mkdtempSync(join(cluster.folder, "download-")), `output${suffix}`);
  await client.cli(...command, "--output", path);
  return path;
}

const downloadOriginal = (client, source) => download(client, ".mp4", "download", source.id);
const downloadProxy = (client, id) => download(client, ".mov", "proxies", "download", id);

/** The identity of a delivered file. A second delivery changes it, even if the bytes are the same. */
function deliveryOf(source) {
  const file = join(delivered, source.target);
  assert.ok(existsSync(file), `${source.target} is not in ${deliveredFiles(delivered)}`);
  const { ino, birthtimeMs } = statSync(file);
  return { inode: ino, birthtimeMs, sha256: hashOf(file) };
}

async function waitForDelivery(source) {
  source.delivery = await settles(() => deliveryOf(source));
  await assertFrames(join(delivered, source.target), source.number, 0, SECONDS * FRAME_RATE);
}

/** Checks that the video still has its first proxy, which downloads with the bytes of the delivered file. */
async function assertProxyDownloads(client, source) {
  const { id } = await settles(() => proxyOf(client, source));
  source.proxy ??= id;
  assert.equal(id, source.proxy, `the proxy of ${source.name} was replaced`);
  const file = await downloadProxy(client, id);
  assert.equal(hashOf(file), source.delivery.sha256, `the proxy of ${source.name} at ${client.node.name}`);
}

function waitUntilReady(client, source) {
  return settles(async () => {
    const video = await client.api(`videos/${source.id}`);
    assert.equal(video.status, "ready", `${source.name} at ${client.node.name}: ${JSON.stringify(video)}`);
    return video;
  });
}

async function assertPlays(client, source) {
  const video = await waitUntilReady(client, source);
  const { hls_url } = await client.api(`videos/${source.id}/grant`, { method: "POST" });
  await assertExactFrames(client.node.url, { ...video, hls_url }, source.number, SECONDS);
}

async function assertDeletedProxyIsRefused() {
  const response = await inLyon.request(`proxies/${withoutProxy.proxy}/download`);
  await response.arrayBuffer();
  assert.equal(response.status, 404, "the download of a deleted proxy");
}

/** Downloads the original, the master and a pull in lyon, and returns their files. */
async function downloadOriginals(source) {
  const master = await settles(() => proxyOf(inLyon, source, PRESETS.master));
  const subclip = await inBerlin.api(`videos/${source.id}/clips`, { json: { in_frame: 0, out_frame: FRAME_RATE } });
  await settles(() => inLyon.api(`clips/${subclip.id}`));
  const pull = await download(inLyon, "", "pull", "--subclip", subclip.id, "--handles", "0");
  const pulled = readdirSync(pull).find((name) => name.endsWith(".mp4"));
  return [await downloadOriginal(inLyon, source), await downloadProxy(inLyon, master.id), join(pull, pulled)];
}

function assertOnlyInBerlin(files) {
  for (const file of files) {
    const copies = [origin, berlin1.data, berlin2.data].flatMap((folder) => filesWithPartOf(file, folder));
    assert.notDeepEqual(copies, [], `${file} is not in berlin`);
    assert.deepEqual(filesWithPartOf(file, lyon.data), [], `lyon has a part of ${file}`);
  }
}

function waitForConnection(isConnected) {
  return settles(async () => assert.equal((await inLyon.api("connection")).connected, isConnected));
}

async function restart(node) {
  say(`killing ${node.name}`);
  await node.kill();
  await pause(chance.below(1000));
  await cluster.startDisconnected(node);
}

const restartAnyNode = () => restart([lyon, lyon, berlin1, berlin2][chance.below(4)]);

/** Some of these cuts are too short for lyon to count as disconnected. */
async function cutBriefly() {
  const ms = chance.between(500, 8000);
  say(`cutting the link for ${ms} ms`);
  await cutLink();
  await pause(ms);
  await restoreLink();
}

/** A proxy takes about two seconds from its upload to the folder, and so does a sync. */
async function injectFault(...kinds) {
  await pause(chance.below(2500));
  await kinds[chance.below(kinds.length)]();
}

say("With the link up, lyon's folders get the proxies of both sites' uploads.");
// luc was created last, so lyon then has the projects and the rules too.
await settles(() => luc.api("me"));
for (const source of [early, earlySecret, withoutProxy]) await upload(inLyon, source);
await upload(inBerlin, earlyExcluded);
for (const source of [early, earlySecret, withoutProxy, earlyExcluded]) {
  await waitForDelivery(source);
  await waitUntilReady(inLyon, source);
  // A download in lyon could fill the cache that the outage depends on.
  await assertProxyDownloads(inBerlin, source);
}

say("lyon keeps no original, master or pull of the project that excludes it.");
const originals = await downloadOriginals(earlyExcluded);
assertOnlyInBerlin(originals);

say("lyon refuses a deleted proxy that it has served before.");
await assertProxyDownloads(inLyon, withoutProxy);
await inBerlin.cli("proxies", "rm", withoutProxy.proxy);
await settles(async () => assert.deepEqual((await inLyon.api(`videos/${withoutProxy.id}/proxies`)).items, []));
await assertDeletedProxyIsRefused();
await settles(() => assert.ok(!existsSync(join(delivered, withoutProxy.target)), "the deleted proxy is delivered"));

say("The link is cut just after an upload, and a user loses their role in berlin.");
await upload(inLyon, lastMinute);
await pause(chance.below(2000));
await cutLink();
await waitForConnection(false);
await settles(() => inBerlin.api("connection").then(({ connected }) => assert.ok(connected)));
await inBerlin.cli("projects", "member", PROJECTS.open, "luc", "none");

say("lyon accepts uploads and delivers their proxies, while nodes are killed.");
await upload(inLyon, ...card);
await injectFault(restartAnyNode);
for (const source of [secret, excluded]) await upload(inLyon, source);
await injectFault(restartAnyNode);
await upload(luc, held);
await injectFault(restartAnyNode);
for (const source of [...offline, lastMinute]) await waitForDelivery(source);
for (const source of offline) await assertProxyDownloads(inLyon, source);
assert.equal((await luc.request(`proxies/${secret.proxy}/download`)).status, 404, "luc is not a member");
assert.equal((await inLyon.api(`videos/${excluded.id}/proxies`)).items.length, 1, "lyon renders a master");

say("After a restart, lyon still serves what it rendered before the outage.");
await restart(lyon);
await waitForConnection(false);
await assertPlays(inLyon, early);
for (const source of [early, earlySecret, card[0]]) await assertProxyDownloads(inLyon, source);
await assertDeletedProxyIsRefused();

say("The link is restored, and the sync is interrupted.");
await restoreLink();
for (let count = 0; count < options["sync-faults"]; count += 1)
  await injectFault(restartAnyNode, restartAnyNode, cutBriefly);

say("Each upload is in the catalogue once, and the held one is in the trash with its proxy.");
const inLibrary = sources.filter((source) => source !== held && source !== late);
for (const node of cluster.nodes) {
  const client = cluster.client(node);
  await settles(async () => {
    const { connected, waiting_to_sync } = await client.api("connection");
    assert.deepEqual([connected, waiting_to_sync], [true, 0], `the connection of ${node.name}`);
    const idsIn = async (path) => (await client.api(path)).items.map(({ id }) => id).sort();
    assert.deepEqual(await idsIn("videos?limit=200"), inLibrary.map(({ id }) => id).sort());
    assert.deepEqual(await idsIn("trash"), [held.id]);
  });
}
await settles(() => assert.deepEqual(readdirSync(join(lyon.data, "offline")), [], "pending items in lyon"));
for (const client of [inBerlin, inLyon])
  assert.equal((await client.request(`proxies/${held.proxy}/download`)).status, 404, "the held upload's proxy");
// Once a newer proxy has arrived, lyon has compared its folder with the synced catalogue.
await upload(inBerlin, late);
await waitForDelivery(late);
assert.deepEqual(deliveryOf(held), held.delivery, "the held upload's delivered file");
await inBerlin.cli("trash", "restore", held.name);

say("Each video has its original and its first proxy.");
const withProxy = sources.filter((source) => source !== withoutProxy && source !== lastMinute);
for (const source of sources) {
  await waitUntilReady(inBerlin, source);
  await settles(async () => assert.equal((await inBerlin.api(`videos/${source.id}`)).original.state, "safe"));
  assert.equal(hashOf(await downloadOriginal(inBerlin, source)), hashOf(source.file), source.name);
}
for (const source of withProxy) await assertProxyDownloads(inBerlin, source);
for (const source of offline.filter(({ project }) => project !== PROJECTS.excluded)) {
  const jobs = (await cluster.jobs(source.id)).filter(({ kind }) => kind.startsWith("proxy"));
  assert.deepEqual(
    jobs.filter(({ attempts }) => attempts > 0).map(({ state, attempts }) => [state, attempts]),
    [["done", 1]],
    `the proxy of ${source.name} was rendered again: ${JSON.stringify(jobs)}`,
  );
}
// berlin may have had this original before the cut. Both sites then render a proxy, and berlin's replaces lyon's.
const { id: lastMinuteProxy } = await settles(() => proxyOf(inBerlin, lastMinute));
const lastMinuteHash = hashOf(await downloadProxy(inBerlin, lastMinuteProxy));
await settles(() => assert.equal(deliveryOf(lastMinute).sha256, lastMinuteHash));
await assertDeletedProxyIsRefused();
assert.deepEqual((await inBerlin.api(`videos/${withoutProxy.id}/proxies`)).items, []);

if (!options["without-checksums"]) {
  say("The cards get their checksum files, for which lyon must not fetch an excluded original.");
  for (const path of CHECKSUM_FILES) await settles(() => assert.ok(existsSync(join(delivered, path)), `no ${path}`));
}

say("lyon gives up the original that it received for the project that excludes it.");
await settles(async () => {
  const { copies } = await inLyon.api(`videos/${excluded.id}`);
  assert.deepEqual([...new Set(copies.map(({ site }) => site))], ["berlin"]);
});
originals.push(...(await downloadOriginals(excluded)));
await settles(() => assertOnlyInBerlin(originals));

say("Each proxy was delivered once.");
assert.deepEqual(
  deliveredFiles(delivered).filter((path) => !CHECKSUM_FILES.includes(path)),
  [...withProxy, lastMinute].map(({ target }) => target).sort(),
);
for (const source of withProxy) assert.deepEqual(deliveryOf(source), source.delivery, source.target);
say("done");
process.exit(0);
