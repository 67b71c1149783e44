// Runs packaging/slurm/reelmesh-slurm.sh against real Slurm: first with a mock of `reelmesh`, to test its scaling and its
// error handling, and then with a cluster whose workers are preempted while they render.
//
//   node tests/system/long/cluster/slurm.mjs PROGRAM [--only script|cluster]
//
// @root
// @setup test slurm
// @seconds 90
// @covers packaging/slurm node/src/app/pool_worker node/src/commands/work.rs node/cli/src/cluster/pools.rs

import assert from "node:assert/strict";
import { chmodSync, copyFileSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import { enterNamespaces } from "../../../support/farm/namespaces.mjs";
import { Slurm } from "../../../support/farm/slurm.mjs";
import { AS_NOBODY, freezeMidPiece, NOBODY, processes } from "../../../support/farm/workers.mjs";
import { atExit, start, stop, temporaryFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [options, binary] = readArguments("slurm.mjs PROGRAM [--only script|cluster]", { only: "" });
const program = await enterNamespaces(binary);
const slurm = await Slurm.start();
const script = "/run/bin/reelmesh-slurm.sh";
copyFileSync("packaging/slurm/reelmesh-slurm.sh", script);
atExit((hasFailed) => {
  for (const name of hasFailed ? readdirSync(slurm.folder).filter((name) => name.endsWith(".out")) : [])
    console.error(`--- ${name}\n${readFileSync(join(slurm.folder, name), "utf8").slice(-2000)}`);
});

/** Starts the script as an unprivileged user, with the `reelmesh` in `folder`. */
const startScript = (folder, variables, ...words) => {
  const env = [`PATH=${folder}:/usr/bin:/bin`, `SLURM_CONF=${process.env.SLURM_CONF}`, "POLL_SECONDS=1", ...variables];
  const child = start(AS_NOBODY[0], [...AS_NOBODY.slice(1), ...env, script, ...words], { cwd: slurm.folder });
  let log = "";
  child.stderr.on("data", (text) => {
    log += text;
  });
  return { child, log: () => log, logs: (pattern) => until(`the script logs ${pattern}`, () => pattern.test(log), 90) };
};

async function testScript() {
  const folder = temporaryFolder("mock");
  chmodSync(folder, 0o777);
  const write = (name, text) => writeFileSync(join(folder, name), text, { mode: 0o755 });
  // `pools demand` runs the file `demand`, and `work` runs the file `work`.
  write("reelmesh", `#!/bin/sh\n[ "$1" = work ] && . ${folder}/work || . ${folder}/demand\n`);
  write("work", `echo "$* token=$REELMESH_TOKEN" >${folder}/started; exec sleep infinity`);
  write("demand", "exit 4");
  write("a token", "secret");
  const variables = ["MAX_WORKERS=4", "REELMESH_TOKEN=api-secret"];
  const words = ["mock", join(folder, "a token"), "--partition=spare", "--", "--slots", "1"];
  const scaler = startScript(folder, variables, ...words);
  const name = "reelmesh-mock";

  console.log("The script survives an error of Reelmesh, and submits up to MAX_WORKERS jobs.");
  await scaler.logs(/can't get the demand/);
  write("demand", "echo 9");
  await slurm.waitForJobs(name, "RUNNING", 2);
  await slurm.waitForJobs(name, "PENDING", 2);
  const started = `work --join-file ${folder}/a token --exit-when-idle 2m --slots 1 token=\n`;
  const hasStarted = () => readdirSync(folder).includes("started") && readFileSync(join(folder, "started"), "utf8");
  assert.equal(await until("a worker has started", hasStarted), started);

  console.log("It survives an outage of Slurm, and cancels only surplus pending jobs.");
  await slurm.stopController();
  await scaler.logs(/can't list the Slurm jobs/);
  slurm.startController();
  write("demand", "echo 3");
  await slurm.waitForJobs(name, "PENDING", 1);
  write("demand", "echo 0");
  await slurm.waitForJobs(name, "PENDING", 0);
  const running = await slurm.jobs(name, "RUNNING");
  assert.equal(running.length, 2);
  assert.equal(scaler.log().match(/submitted job/g).length, 4);
  await slurm.run("scancel", ...running);

  console.log("It backs off while workers fail at once.");
  write("work", "exit 1");
  write("demand", "echo 1");
  await scaler.logs(/failed.* no workers for 2 s\n.*submitted.*\n.*failed.* no workers for 4 s/);
  await stop(scaler.child);
  await slurm.run("scancel", `--name=${name}`);
}

async function testCluster() {
  const cluster = await FarmCluster.startWithoutSlots(program, ["voter"]);
  const { token, file } = await cluster.createPoolToken("night");
  const variables = [`REELMESH_URL=${cluster.entry.url}`, "MAX_WORKERS=2", "EXIT_WHEN_IDLE=5s"];
  const name = "reelmesh-night";
  const workerPids = () =>
    processes()
      .filter(({ words }) => words[0] === program && words[1] === "work")
      .map(({ pid }) => pid);
  assert.equal(await cluster.cli("pools", "demand", "night"), "0");

  console.log("Queued videos start workers.");
  const videos = [await cluster.upload(20), await cluster.upload(20), await cluster.upload(20)];
  const scaler = startScript(dirname(program), variables, "night", file, "--partition=spare");
  const pieces = await freezeMidPiece(workerPids, async () => (await cluster.api("jobs?state=running")).items);
  const preempted = await cluster.workers("night");
  assert.ok(pieces.every(({ node }) => preempted.some((worker) => worker.name === node)));
  const visible = [await slurm.run("scontrol", "show", "jobs"), ...processes().flatMap(({ words }) => words)];
  assert.ok(!visible.join().includes(token), "other users can see the token");

  console.log("An urgent job preempts them while they render.");
  const urgent = await slurm.occupy();
  await slurm.waitForJobs("urgent", "RUNNING", 1);
  await cluster.assertNoWorkers("night");
  assert.ok((await slurm.jobs(name, "PREEMPTED")).length > 0);
  assert.ok((await cluster.api("pools/night")).jobs_queued > 0);
  await until("replacements are pending", async () => (await slurm.jobs(name, "PENDING")).length > 0, 60, 200);

  console.log("New workers finish the videos, and exit when they are idle.");
  await slurm.run("scancel", urgent);
  for (const video of videos) await cluster.assertRendered(video, 240);
  await slurm.waitForJobs(name, "PENDING,RUNNING,COMPLETING", 0);
  await cluster.assertNoWorkers("night");
  assert.deepEqual(await slurm.jobs(name, "FAILED"), []);
  assert.ok((await slurm.jobs(name, "COMPLETED")).length > 0);
  assert.equal(await cluster.cli("pools", "demand", "night"), "0");
  await stop(scaler.child);
  await until("no process is left", () => !processes().some(({ user }) => user === NOBODY));
}

if (options.only !== "cluster") await testScript();
if (options.only !== "script") await testCluster();
process.exit(0);
