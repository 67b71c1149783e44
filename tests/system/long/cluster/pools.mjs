// Runs pool workers as a render farm does: unprivileged, with an empty environment, without the origin, and with one
// host name. Stops, kills, suspends and pauses them while they render, and checks every frame.
//
//   node tests/system/long/cluster/pools.mjs PROGRAM
//
// @root
// @setup test
// @seconds 70
// @covers node/src/app/pool_worker node/src/app/pause.rs node/src/commands/work.rs crates/catalog/src/cluster/pool
// @covers coordinator/src/raft/thin_worker node/render/src/handover node/api/src/cluster/pool.rs
// @covers node/cli/src/cluster/pools.rs

import assert from "node:assert/strict";
import { chmodSync, readdirSync } from "node:fs";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster, isPiece } from "../../../support/farm/cluster.mjs";
import { enterNamespaces, HOST_NAME } from "../../../support/farm/namespaces.mjs";
import { NOBODY, PoolWorker, processes, runAsNobody, signalAll } from "../../../support/farm/workers.mjs";
import { stop, temporaryFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const REJECTED = 5;

const [, binary] = readArguments("pools.mjs PROGRAM");
const program = await enterNamespaces(binary);
const cluster = await FarmCluster.startWithoutSlots(program, ["voter"]);
const night = await cluster.createPoolToken("night");
const scratch = temporaryFolder("scratch");
chmodSync(scratch, 0o777);
const join = (token = night) => PoolWorker.join(cluster, token, "--scratch", scratch, "--slots", "1");
const isForgotten = (worker) => until(`${worker.name} is forgotten`, async () => !(await worker.record()), 60);
const demand = async (pool) => Number(await cluster.cli("pools", "demand", pool));

console.log("A worker needs only a token.");
await assert.rejects(runAsNobody("/bin/ls", `${cluster.folder}/origin`), /Permission denied/);
const first = await cluster.upload(8);
assert.ok((await demand("night")) > 0);
const plain = await new PoolWorker(cluster, "night", [`REELMESH_JOIN_TOKEN=${night.token}`, program, "work"]).joined();
await cluster.assertRendered(first);
assert.equal(await cluster.metric('reelmesh_pool_workers{pool="night"}'), 1);
assert.equal(await stop(plain.child), 0);
await cluster.assertNoWorkers("night");
assert.doesNotMatch(readdirSync("/tmp").join(), /reelmesh-work-/);

console.log("Its job logs outlive it.");
const [piece] = (await cluster.jobs(first)).filter(isPiece);
const log = await cluster.api(`jobs/${piece.id}/log`);
assert.equal(log.missing_because, null);
assert.ok((await cluster.cli("jobs", "log", piece.id)).includes(log.lines[0].text));

console.log("Workers with the same host name are separate. SIGTERM hands back the jobs of one.");
const [leaving, killed] = [await join(), await join()];
assert.notEqual(leaving.name, killed.name);
for (const { name } of [leaving, killed]) assert.match(name, new RegExp(`^${HOST_NAME}-`));
const second = await cluster.upload(40);
await Promise.all([leaving.freezeMidPiece(), killed.freezeMidPiece()]);
assert.equal(await stop(leaving.child), 0);
// No waiting here: the worker leaves before it exits, instead of being timed out.
assert.equal(await leaving.record(), undefined);
assert.deepEqual(await cluster.runningOn(leaving.name), []);

console.log("After SIGKILL, the worker is forgotten and its render processes end.");
await killed.freezeMidPiece();
await stop(killed.child, "SIGKILL");
await isForgotten(killed);
assert.deepEqual((await cluster.api("jobs?state=running")).items, []);
// A process that was frozen just as it started isn't tied to its parent yet. It ends when it reads its input.
signalAll(
  processes().filter(({ user }) => user === NOBODY),
  "SIGCONT",
);
await until("no render process is left", () => !processes().some(({ user }) => user === NOBODY));

console.log("A suspended worker is forgotten, and joins again when it continues.");
const worker = await join();
await worker.freezeMidPiece();
worker.child.kill("SIGSTOP");
await isForgotten(worker);
const formerId = worker.id;
worker.child.kill("SIGCONT");
assert.notEqual((await worker.joined()).id, formerId);

console.log("`pause` hands back the jobs, and `resume` continues.");
await worker.freezeMidPiece();
await runAsNobody(program, "pause");
await until("the worker is paused", async () => (await worker.record()).hold === "paused");
await until("its jobs are handed back", async () => (await cluster.runningOn(worker.name)).length === 0);
assert.equal((await cluster.api("pools/night")).workers_paused, 1);
await until("the video says why it waits", async () => (await cluster.api(`videos/${second}`)).waiting_because[0]);
await runAsNobody(program, "resume");
await cluster.assertRendered(second);

console.log("A worker renders the pieces of a string-out, and the voter its audio.");
const items = [{ video: first, in_frame: 3, out_frame: 9 }];
const stringout = `stringouts/${(await cluster.post("stringouts", { name: "Selects", items })).id}`;
await cluster.post(`${stringout}/render`);
await until("the string-out is ready", async () => (await cluster.api(stringout)).status === "ready", 60);

console.log("Revoking a token removes its workers, and admits no more.");
const [{ id: tokenId }] = (await cluster.api("pools/night")).tokens;
await cluster.cli("tokens", "rm", tokenId);
assert.equal(await worker.exitCode(), REJECTED);
assert.equal(await PoolWorker.launch(cluster, night, "--scratch", scratch).exitCode(), REJECTED);
await cluster.assertNoWorkers("night");

console.log("A pool renders only its projects, and a restricted project only if that allows it.");
await cluster.signIn();
for (const name of ["Open", "Other", "Secret"]) await cluster.cli("projects", "create", name);
await cluster.cli("projects", "restrict", "Secret");
const limited = await cluster.createPoolToken("limited", "--project", "Open", "--project", "Secret");
const other = await cluster.upload(2, "--project", "Other");
const secret = await cluster.upload(2, "--project", "Secret");
assert.equal(await demand("limited"), 0);
const last = await join(limited);
// The older videos would be rendered first if the worker could take them.
await cluster.waitUntilReady(await cluster.upload(2, "--project", "Open"));
const attempts = async (video) => (await cluster.jobs(video)).map((job) => [job.state, job.attempts]);
for (const video of [other, secret]) assert.deepEqual(await attempts(video), [["waiting", 0]]);
await cluster.cli("projects", "set", "Secret", "--allow-pool", "limited");
await cluster.waitUntilReady(secret);
assert.deepEqual(await attempts(other), [["waiting", 0]]);

console.log("An idle worker exits. No record, scratch folder or process is left.");
assert.equal(await stop(last.child), 0);
assert.equal(await PoolWorker.launch(cluster, limited, "--scratch", scratch, "--exit-when-idle", "2s").exitCode(), 0);
await cluster.assertNoWorkers("limited");
assert.deepEqual(readdirSync(scratch), []);
await until("no process is left", () => !processes().some(({ user }) => user === NOBODY));
await cluster.remove();
