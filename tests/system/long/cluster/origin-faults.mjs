// Breaks the origin for one of three nodes, each of which has its own mount namespace: the folder is missing, full or
// hung. The other nodes must finish the videos, and the problem must be reported. The scenarios `peer-…` do the same to
// the peer through which a node uses the origin. Also fills the data disk of a node.
//
//   node tests/system/long/cluster/origin-faults.mjs PROGRAM [--only NAME,NAME]
//
// The scenarios are missing, full, hung, peer-missing, peer-full, peer-read-only, peer-hung and disk.
//
// @root
// @setup test fuse
// @required
// @seconds 130
// @covers node/storage/src/origin node/storage/src/mount.rs node/publish/src node/render/src/outbox.rs
// @covers node/render/src/handover node/api/src/cluster/health.rs coordinator/src/raft/storage

import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, isPiece } from "../../../support/farm/cluster.mjs";
import { enterNamespaces, skip } from "../../../support/farm/namespaces.mjs";
import { PlaylistMonitor } from "../../../support/farm/playlist-monitor.mjs";
import { suspend } from "../../../support/farm/suspend.mjs";
import { isRunning, run, start, step, temporaryFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

/** The scenarios that share a cluster. */
const GROUPS = ["missing,full,hung", "peer-missing,peer-full,peer-read-only,peer-hung", "disk"];

const [options, binary] = readArguments("origin-faults.mjs PROGRAM [--only NAME,NAME]", { only: "" });
if (!options.only) {
  // The scenarios mostly wait, so the groups run at the same time, each in its own namespaces.
  await Promise.all(GROUPS.map((group) => step(process.execPath, [process.argv[1], binary, "--only", group])));
  process.exit(0);
}

const selected = options.only.split(",");
const needsFuse = selected.some((name) => name.endsWith("hung"));
if (needsFuse && !existsSync("/dev/fuse")) skip("this test needs /dev/fuse");
const program = await enterNamespaces(binary);

const get = (node, path) => fetch(`${node.url}${path}`, { signal: AbortSignal.timeout(20_000) });
const mountTmpfs = (folder, size) => run("mount", ["-t", "tmpfs", "-o", `size=${size}`, "tmpfs", folder]);
const fill = (file) => assert.rejects(run("dd", ["if=/dev/zero", `of=${file}`, "bs=4k"]), /No space left/);

const faults = temporaryFolder("faults");
/** The current cluster, its origin, and the folders that replace the origin. */
let cluster, origin, empty, small, fuse, fileServer;

/** Starts the nodes of `prepared`, which inherit the mounts that exist by then. */
async function startCluster(prepared) {
  cluster = prepared;
  [empty, small, fuse] = ["empty", "small", "fuse"].map((name) => mkdtempSync(join(faults, name)));
  await mountTmpfs(small, "32m");
  origin = join(cluster.folder, "origin");
  mkdirSync(origin);
  // The origin is small enough to be filled for all nodes at once.
  await mountTmpfs(origin, "64m");
  if (needsFuse) {
    fileServer = start("bindfs", ["-f", origin, fuse]);
    await until("the FUSE mount exists", () => readFileSync("/proc/mounts", "utf8").includes(fuse));
  }

  for (const node of cluster.nodes) node.through = ["unshare", "--mount"];
  await cluster.form();
  for (const node of cluster.nodes) if (!node.section.includes("slots = 0")) await node.encoders();
  cluster.published = await cluster.upload(4);
  await cluster.assertRendered(cluster.published);
}

const inside = (node, ...words) => run("nsenter", ["--target", String(node.child.pid), "--mount", ...words]);
const replaceOrigin = (node, folder) => inside(node, "mount", "--bind", folder, origin);
const problemOf = async (node) => (await cluster.api(`nodes/${node.name}`)).publish_problem;
const othersThan = (node) => cluster.nodes.filter((other) => other !== node);

async function leader() {
  const { name } = await until("there is a leader", async () =>
    (await cluster.api("nodes")).items.find((n) => n.leader),
  );
  return cluster.node(name);
}

const waitUntilPublishing = (node) =>
  until(`${node.name} can publish again`, async () => (await problemOf(node)) === null, 60);

async function restoreOrigin(node) {
  await inside(node, "umount", "--lazy", origin);
  await waitUntilPublishing(node);
  assert.equal(await cluster.metric("reelmesh_origin_up", node), 1);
}

/** Checks that the API, the health checks and the metrics report the problem of `node`. */
async function assertReported(node, pattern, readyStatus) {
  await until(`${node.name} reports ${pattern}`, async () => pattern.test(await problemOf(node)), 60);
  assert.equal(await cluster.metric("reelmesh_origin_up", node), 0);
  assert.equal((await get(node, "/healthz")).status, 200);
  const readiness = await get(node, "/readyz");
  assert.match((await readiness.json()).warnings.join(), /The origin is unavailable/);
  assert.equal(readiness.status, readyStatus);
}

async function assertGetsNoJobs(node) {
  const video = await cluster.upload(8);
  await cluster.assertRendered(video);
  const itsJobs = (await cluster.jobs(video)).filter((job) => job.node === node.name);
  assert.deepEqual(itsJobs, []);
}

async function missing() {
  const [victim, healthy] = othersThan(await leader());
  cluster.entry = healthy;
  await replaceOrigin(victim, empty);
  // This video starts before the node has noticed the problem.
  await cluster.assertRendered(await cluster.upload(8));
  await assertReported(victim, /is empty or does not belong to this cluster/, 503);
  // It may have written segments until then, but no playlist.
  const written = () => readdirSync(empty, { recursive: true }).filter((path) => /\.(m4s|m3u8)$/.test(path));
  const before = written();
  assert.doesNotMatch(before.join(), /\.m3u8/);
  await assertGetsNoJobs(victim);
  assert.deepEqual(written(), before);
  await restoreOrigin(victim);
}

async function full() {
  // The nodes keep writing and deleting their probe files.
  cpSync(origin, small, { recursive: true, filter: (path) => !path.includes("/nodes/probe-") });
  await fill(join(small, "filler"));
  for (const node of cluster.nodes) await replaceOrigin(node, small);
  for (const node of cluster.nodes) await assertReported(node, /cannot be written/, 200);

  // While no node can publish, rendering continues and the video says what it is waiting for.
  const video = await cluster.upload(8);
  const allRendered = async () => {
    const jobs = await cluster.jobs(video);
    return jobs.every(({ state }) => state === "done") && jobs.find(isPiece);
  };
  const piece = await until("all jobs are done", allRendered, 120);
  const explains = async () => /cannot be written/.test((await cluster.api(`videos/${video}`)).waiting_because);
  await until("the video says why it waits", explains);
  for (const words of [["show", video], ["jobs"]]) assert.match(await cluster.cli(...words), /cannot be written/);

  // Once other nodes can publish, they render the results of the remaining node again.
  const victim = cluster.node(piece.node);
  [cluster.entry] = othersThan(victim);
  for (const node of othersThan(victim)) await restoreOrigin(node);
  await cluster.assertRendered(video);
  await assertGetsNoJobs(victim);
  await restoreOrigin(victim);
}

async function hangOrigin(node) {
  // A request that a FUSE server has already read can't be interrupted even by SIGKILL, unlike one to an NFS server.
  // The node therefore sends none until the server is suspended.
  await suspend(node.child);
  await replaceOrigin(node, fuse);
  await suspend(fileServer);
  node.child.kill("SIGCONT");
}

async function hung() {
  const victim = await leader();
  const [healthy] = othersThan(victim);
  cluster.entry = healthy;
  const { hls_url: playlist } = await cluster.api(`videos/${cluster.published}`);
  await hangOrigin(victim);

  // More requests than the node has threads for its disk.
  const playback = Array.from({ length: 100 }, (_, number) =>
    fetch(new URL(`180p/${number}-0123456789abcdef.m4s`, victim.url + playlist)).then(({ status }) => status),
  );
  await cluster.assertRendered(await cluster.upload(8));
  await assertReported(victim, /is not responding/, 503);
  for (const status of await Promise.all(playback)) assert.equal(status, 503);

  // The node still accepts an upload, which goes to its own disk.
  cluster.entry = victim;
  const uploaded = await cluster.upload(2);
  cluster.entry = healthy;
  await cluster.assertRendered(uploaded);
  await assertGetsNoJobs(victim);

  victim.child.kill("SIGTERM");
  await until("the node stops on SIGTERM", () => !isRunning(victim.child), 60);
  assert.equal(victim.child.exitCode, 0);
  fileServer.kill("SIGCONT");
}

/** Only north-2 renders. It uses the origin through north-1, which is at its site, or else through south-1. */
async function createPeerCluster() {
  const prepared = await FarmCluster.create(program, ["north-1", "south-1", "north-2"]);
  prepared.settings += '\nnodes = ["north-1", "south-1"]';
  for (const node of prepared.nodes.slice(0, 2)) node.section += "\nslots = 0";
  return prepared;
}

/** Uploads a video, runs `meanwhile`, and checks that the video is rendered without an incomplete playlist. */
async function assertPublishedThroughPeer(meanwhile) {
  cluster.entry = cluster.node("north-2");
  const video = await cluster.upload(8);
  const monitor = new PlaylistMonitor(cluster, origin, video);
  await meanwhile(video);
  await cluster.assertRendered(video);
  return monitor;
}

async function peerMissing() {
  const [near, , client] = cluster.nodes;
  await replaceOrigin(near, empty);
  // This video starts before the peer has noticed the problem.
  const monitor = await assertPublishedThroughPeer(() =>
    assertReported(near, /is empty or does not belong to this cluster/, 503),
  );
  assert.equal(await problemOf(client), null);
  assert.doesNotMatch(readdirSync(empty, { recursive: true }).join(), /\.m3u8/);
  await restoreOrigin(near);
  await monitor.finish();
}

async function peerFull() {
  const filler = join(origin, "filler");
  await fill(filler);
  await assertReported(cluster.node("north-2"), /cannot be written/, 200);

  const monitor = await assertPublishedThroughPeer(async (video) => {
    const explains = async () => /cannot be written/.test((await cluster.api(`videos/${video}`)).waiting_because);
    await until("the video says why it waits", explains, 120);
    rmSync(filler);
  });
  for (const node of cluster.nodes) await waitUntilPublishing(node);
  await monitor.finish();
}

async function peerReadOnly() {
  const [near, , client] = cluster.nodes;
  await inside(near, "mount", "--bind", "--read-only", origin, origin);
  const monitor = await assertPublishedThroughPeer(() => assertReported(near, /cannot be written/, 200));
  assert.equal(await problemOf(client), null);
  await restoreOrigin(near);
  await monitor.finish();
}

async function peerHung() {
  const [near, , client] = cluster.nodes;
  await hangOrigin(near);
  const monitor = await assertPublishedThroughPeer(() => assertReported(near, /is not responding/, 503));
  assert.equal(await problemOf(client), null);
  fileServer.kill("SIGCONT");
  await restoreOrigin(near);
  await monitor.finish();
}

async function disk() {
  const single = await FarmCluster.create(program, ["single"]);
  const [node] = single.nodes;
  const folder = join(faults, "disk");
  mkdirSync(folder);
  await mountTmpfs(folder, "1g");
  node.data = join(folder, "data");
  await single.form();
  const video = await single.upload(4);
  await single.waitUntilReady(video);

  await run("mount", ["-o", "remount,size=192m", folder]);
  await fill(join(folder, "filler"));
  const created = [];
  let attempts = 0;
  const createBin = async (suffix = "") => {
    // A refused request may still have been saved, so no name is used twice.
    attempts += 1;
    const name = `bin ${attempts}${suffix}`;
    const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ name }) };
    const response = await fetch(`${node.url}/api/v1/bins`, request);
    if (response.ok) created.push(name);
    return { status: response.status, ...(await response.json()) };
  };
  // The Raft journal is preallocated, so some writes still succeed.
  await until("writes are refused", async () => (await createBin()).code === "no_space", 120, 5);
  const commits = async () => (await createBin().catch(() => ({}))).status < 300;
  await until("the reserve file lets the node commit again", commits, 120);

  await fill(join(folder, "second-filler"));
  // The restart has allocated a segment of sled's. Overlong names fill it, because they are logged before they are refused.
  const padding = "x".repeat(10_000);
  await until("writes are refused again", async () => (await createBin(padding)).code === "no_space", 120, 5);
  const refusal = await createBin();
  assert.equal(refusal.status, 507);
  assert.match(refusal.detail, /disk of this node is full/);
  assert.equal((await get(node, "/healthz")).status, 200);
  assert.equal((await get(node, "/readyz")).status, 503);
  await single.assertRendered(video);

  await run("mount", ["-o", "remount,size=1g", folder]);
  rmSync(join(folder, "filler"));
  await node.ready();
  await single.assertRendered(await single.upload(2));
  const bins = (await single.cli("bins", "ls", "--json")).match(/bin \d+/g) ?? [];
  for (const name of created) assert.ok(bins.includes(name), `${name} was lost`);
}

async function runScenarios(createCluster, scenarios) {
  const names = Object.keys(scenarios).filter((name) => selected.includes(name));
  if (names.length === 0) return;

  await startCluster(await createCluster());
  for (const name of names) {
    console.log(`${Math.round(process.uptime())} s: ${name}`);
    await scenarios[name]();
  }
  await run("umount", ["--lazy", origin]);
  await cluster.remove();
}

await runScenarios(() => FarmCluster.create(program, ["a", "b", "c"]), { missing, full, hung });
await runScenarios(createPeerCluster, {
  "peer-missing": peerMissing,
  "peer-full": peerFull,
  "peer-read-only": peerReadOnly,
  "peer-hung": peerHung,
});
if (selected.includes("disk")) {
  console.log("The data disk is full.");
  await disk();
}
await run("umount", ["--lazy", ...readFileSync("/proc/mounts", "utf8").match(new RegExp(`${faults}/\\S+`, "g"))]);
process.exit(0);
