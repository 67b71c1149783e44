// Renders on a farm of workers that have no copy of the catalogue, and loses the leader meanwhile.
//
//   node tests/system/long/cluster/farm.mjs PROGRAM [--workers 6] [--films 4] [--seconds 40]
//
// Says how long an urgent film waits for its first place behind the others, before and after the loss of the leader.
//
// @setup test
// @short --workers 2 --films 2 --seconds 12
// @seconds 30
// @covers coordinator/src/raft/thin_worker coordinator/src/raft/scheduling.rs coordinator/src/raft/worker_commands.rs
// @covers node/api/src/server/thin_worker.rs node/cluster/src/membership crates/catalog/src/render

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster, TestNode } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [given, program] = readArguments("farm.mjs PROGRAM [--workers N] [--films N] [--seconds N]", { workers: 6, films: 4, seconds: 40 });

// The voters render at another time of the day, so that all work is left to the workers.
const hour = (later) => `${String((new Date().getUTCHours() + later) % 24).padStart(2, "0")}:00`;
const cluster = await TestCluster.create(program, ["a", "b", "c"], '[limits]\ndisk_reserve = "64MiB"\n');
for (const node of cluster.nodes) node.section = `work = "${hour(8)}-${hour(9)}"\n`;
const voters = [...cluster.nodes];
await cluster.form();
const api = (path, options) => fetchJson(`${voters.at(-1).url}/api/v1/${path}`, options);
const nodes = async () => (await api("nodes")).items;

const workers = [];
for (let number = 1; number <= given.workers; number += 1) {
  const section = 'role = "worker"\nslots = 1\n';
  const worker = await TestNode.in(cluster.folder, program, `w${number}`, { section });
  cluster.nodes.push(worker);
  workers.push(worker);
}
cluster.configure();
for (const worker of workers) {
  const token = await cluster.run("token", "create", "--role", "worker", "--server", voters[0].url);
  await worker.start({ REELMESH_JOIN_TOKEN: token });
}
assert.match(await cluster.apply(), /matches the file/);
const haveEncoders = async () => {
  const own = (await nodes()).filter(({ role }) => role === "worker");
  return own.length === workers.length && own.every(({ encoders }) => encoders?.length > 0);
};
await until("the workers have encoders", haveEncoders, 300);
for (const { name, role, member } of await nodes()) assert.equal(member, role === "worker" ? "none" : "voter", name);
for (const worker of workers) assert.ok(!existsSync(join(worker.data, "raft")), "a worker has no log");

const refusal = await fetch(`${workers[0].url}/api/v1/videos`);
assert.equal(refusal.status, 421);
assert.match((await refusal.json()).detail, /127\.0\.0\.1/, "it names another node");

let count = 0;
/** Uploads a film of its own and returns its number. */
const upload = async (seconds) => {
  count += 1;
  const film = join(cluster.folder, `film-${count}.mp4`);
  const picture = `testsrc2=s=1280x720:r=25:d=${seconds},hue=h=${count * 20}`;
  const sound = ["-f", "lavfi", "-i", `sine=d=${seconds}`];
  const coded = ["-c:v", "libx264", "-preset", "ultrafast", "-g", "50", "-pix_fmt", "yuv420p", "-c:a", "aac"];
  await run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", picture, ...sound, ...coded, film]);
  const said = await cluster.run("upload", "--json", "--server", voters.at(-1).url, film);
  return JSON.parse(said.split("\n").at(-1)).video;
};
const jobs = async (video) => (await api(`jobs?video=${video}&limit=200`)).items;
const isReady = (video) => async () => {
  const { status, error } = await api(`videos/${video}`);
  assert.equal(error, null);
  return status === "ready";
};
/** Uploads an urgent film; returns the time until a worker has one of its pieces, in milliseconds. */
const placed = async () => {
  const video = await upload(8);
  const pieces = async () => (await jobs(video)).filter(({ kind }) => kind.startsWith("piece"));
  await until("the urgent film is planned", async () => (await pieces()).length > 0, 60);
  const [{ id }] = await pieces();
  await cluster.run("jobs", "priority", id, "high", "--server", voters.at(-1).url);
  const began = Date.now();
  await until("it has a place", async () => (await pieces()).some(({ node }) => node), 60);
  return { video, ms: Date.now() - began };
};

const films = [];
while (films.length < given.films) films.push(await upload(given.seconds));
const before = await placed();
const leader = (await nodes()).find((node) => node.leader).name;
const lost = voters.find(({ name }) => name === leader);
if (lost === voters.at(-1)) voters.unshift(voters.pop());
await lost.kill();
const after = await placed();
for (const video of [...films, before.video, after.video]) await until("a film is ready", isReady(video), 1200);
const used = new Set((await Promise.all(films.map(jobs))).flat().map(({ node }) => node));
assert.ok(workers.every(({ name }) => used.has(name)), `all workers took a part: ${[...used]}`);
// A worker leaves like any other node.
const gone = workers.pop();
for (const words of [["drain", gone.name], ["remove", gone.name]])
  await cluster.run("nodes", ...words, "--server", voters.at(-1).url);
assert.ok(!(await nodes()).some(({ name }) => name === gone.name));
console.log(
  `farm-test: ${given.workers} workers without a copy rendered ${count} films; an urgent one had a place after ${before.ms} ms, and after ${after.ms} ms when the leader had just died`,
);
await cluster.remove();
