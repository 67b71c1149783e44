// Starts and kills pool workers from one token while videos render. No record may be left, and no frame may be wrong.
//
//   node tests/system/long/cluster/pool-churn.mjs PROGRAM [--starts 200] [--at-once 3] [--seed 1]
//
// @root
// @setup test
// @short --starts 12
// @seconds 35
// @covers node/src/app/pool_worker crates/catalog/src/cluster/pool coordinator/src/raft/thin_worker
// @covers node/render/src/handover

import assert from "node:assert/strict";
import { chmodSync, readdirSync } from "node:fs";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import { enterNamespaces } from "../../../support/farm/namespaces.mjs";
import { NOBODY, PoolWorker, processes } from "../../../support/farm/workers.mjs";
import { isRunning, stop, temporaryFolder } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const usage = "pool-churn.mjs PROGRAM [--starts N] [--at-once N] [--seed N]";
const [options, binary] = readArguments(usage, { starts: 200, "at-once": 3, seed: 1 });
const program = await enterNamespaces(binary);
const { below, between } = seeded(options.seed);
const cluster = await FarmCluster.startWithoutSlots(program, ["a", "b", "c"]);
const token = await cluster.createPoolToken("churn");
const scratch = temporaryFolder("scratch");
chmodSync(scratch, 0o777);

const videos = [];
let started = 0;
let stopped = 0;
let interrupted = 0;

async function keepQueueFilled() {
  while (stopped < options.starts) {
    if ((await cluster.api("pools/churn")).jobs_queued < 10) videos.push(await cluster.upload(20));
    await pause(500);
  }
}

async function churn() {
  while (started < options.starts) {
    started += 1;
    const prefix = `w${started}`;
    // A busy machine can need longer than the random pause to start a worker's first job.
    const waitsForJob = started % 3 === 1;
    const worker = PoolWorker.launch(cluster, token, "--scratch", scratch, "--slots", "1", "--name", prefix);
    const find = async () => {
      assert.ok(isRunning(worker.child), `a worker exited:\n${worker.output}`);
      return (await cluster.workers("churn")).find(({ name }) => name.startsWith(`${prefix}-`));
    };
    const { name } = await until(`${prefix} has joined`, find, 120);
    const hasJob = async () => (await cluster.runningOn(name)).length > 0;

    await pause(between(0, 5000));
    const isBusy = waitsForJob ? until(() => `${name} has a job:\n${worker.output}`, hasJob, 120) : hasJob();
    if (await isBusy) interrupted += 1;
    stopped += 1;
    await stop(worker.child, below(4) === 0 ? "SIGTERM" : "SIGKILL");
  }
}

await Promise.all([keepQueueFilled(), ...Array.from({ length: options["at-once"] }, churn)]);
assert.ok(interrupted >= options.starts / 4, `only ${interrupted} workers were stopped while they had a job`);

const last = PoolWorker.launch(cluster, token, "--scratch", scratch);
for (const video of videos) await cluster.assertRendered(video, 900);
assert.equal(await stop(last.child), 0);
for (const node of cluster.nodes) {
  cluster.entry = node;
  await cluster.assertNoWorkers("churn");
}
await until("no process is left", () => !processes().some(({ user }) => user === NOBODY));
assert.deepEqual(readdirSync(scratch), []);
console.log(
  `${started} workers, ${interrupted} of them stopped with a job; ${videos.length} videos, every frame correct`,
);
await cluster.remove();
