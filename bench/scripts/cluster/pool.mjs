// Measures how quickly pool workers start and stop, and the costs that the simulation of a large farm uses.
//
//   node bench/scripts/cluster/pool.mjs PROGRAM CLIP [--rounds 5]
//
// Times come from polling the API every few milliseconds, and from job logs. Exits with 1 if a goal is missed.
//
// @root
// @setup test footage
// @build release
// @args target/footage/clip-60s-1080p30.mp4

import { chmodSync, copyFileSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { FarmCluster, isPiece } from "../../../tests/support/farm/cluster.mjs";
import { enterNamespaces } from "../../../tests/support/farm/namespaces.mjs";
import { PoolWorker } from "../../../tests/support/farm/workers.mjs";
import { stop, temporaryFolder } from "../../../tests/support/process.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { until } from "../../../tests/support/wait.mjs";

const [options, binary, clip] = readArguments("pool.mjs PROGRAM CLIP [--rounds N]", { rounds: 5 });
const program = await enterNamespaces(binary);

function report(name, values, goalMs) {
  const slowest = Math.round(Math.max(...values));
  const goal = goalMs ? ` (goal: ${goalMs} ms)` : "";
  console.log(`${name}: median ${Math.round(median(values))} ms, slowest ${slowest} ms${goal}`);
  if (slowest > goalMs) process.exitCode = 1;
}

async function timeUntil(what, check) {
  const began = performance.now();
  await until(what, check, 120, 5);
  return performance.now() - began;
}

function newFolder() {
  const folder = temporaryFolder("worker");
  chmodSync(folder, 0o777);
  return folder;
}

async function measureLifecycle() {
  const cluster = await FarmCluster.startWithoutSlots(program, ["a", "b", "c"]);
  const token = await cluster.createPoolToken("bench");
  const times = { cold: [], warm: [], handBack: [], restart: [] };
  for (let round = 0; round < options.rounds; round += 1) {
    // The two starts of a round share every folder in which a worker could keep a cache.
    const folder = newFolder();
    const command = [`HOME=${folder}`, `TMPDIR=${folder}`, program, "work", "--join-file", token.file];
    const video = await cluster.upload(60);
    for (const start of ["cold", "warm"]) {
      const attempts = async () => (await cluster.jobs(video)).filter(({ state }) => state !== "waiting").length;
      const before = await attempts();
      const worker = new PoolWorker(cluster, token.pool, command);
      times[start].push(await timeUntil("the worker has a job", async () => (await attempts()) > before));

      await (await worker.joined()).freezeMidPiece();
      const stopped = stop(worker.child);
      const isHandedBack = async () => (await cluster.api("jobs?state=running")).items.length === 0;
      times.handBack.push(await timeUntil("all jobs are handed back", isHandedBack));
      await stopped;
    }

    const victim = await PoolWorker.join(cluster, token, "--slots", "1");
    await victim.freezeMidPiece();
    const survivor = await PoolWorker.join(cluster, token);
    const lost = await cluster.runningOn(victim.name);
    const killed = stop(victim.child, "SIGKILL");
    const hasRestarted = ({ state, node }) => state === "done" || (state === "running" && node === survivor.name);
    const haveRestarted = async () =>
      (await cluster.jobs(video)).filter(({ id }) => lost.some((job) => job.id === id)).every(hasRestarted);
    times.restart.push(await timeUntil("the jobs run elsewhere", haveRestarted));
    await killed;
    await cluster.waitUntilReady(video);
    await stop(survivor.child);
    await cluster.assertNoWorkers(token.pool);
  }
  report("process start to first job, cold", times.cold, 2000);
  report("process start to first job, warm", times.warm, 2000);
  report("SIGTERM to all jobs handed back", times.handBack, 1000);
  report("SIGKILL to restart on another worker", times.restart, 10_000);
  await cluster.remove();
}

/** Renders the clip with the default ladder on one slot, so that the steps of a job hardly compete for the CPU. */
async function measureCosts() {
  const cluster = await FarmCluster.startWithoutSlots(program, ["voter"], "");
  const worker = await PoolWorker.join(cluster, await cluster.createPoolToken("bench"), "--slots", "1");
  const file = join(cluster.folder, "clip.mp4");
  copyFileSync(clip, file);
  const { video } = JSON.parse((await cluster.cli("upload", "--json", file)).split("\n").at(-1));
  await cluster.waitUntilReady(video, 1800);

  const events = readFileSync(join(cluster.folder, "voter.log"), "utf8")
    .split("\n")
    .filter((line) => line.includes(video))
    .map((line) => JSON.parse(line));
  const jobs = await cluster.jobs(video);
  for (const job of jobs) {
    const { lines } = await cluster.api(`jobs/${job.id}/log`);
    const at = (pattern) => Date.parse(lines.find(({ text }) => pattern.test(text)).at);
    const [started, finished] = [job.started_at, job.finished_at].map(Date.parse);
    const spawned = at(/^Starting a render process/);
    // A probe has no output to verify, so its log has only the second line.
    const rendered = at(/^(Render process finished|Finished and verified)/);
    Object.assign(job, { prepareMs: spawned - started, renderMs: rendered - spawned, handoverMs: finished - rendered });
    const published = events.find(({ message, unit }) => message === "unit published" && unit === job.kind);
    if (published) Object.assign(job, { bytes: published.size_bytes, publishedAt: Date.parse(published.timestamp) });
  }

  const probe = jobs.find(({ kind }) => kind === "probe");
  const pieces = jobs.filter(isPiece);
  const total = (some, field) => sum(some.map((job) => job[field]));
  const speed = (bytes, ms) => `${Math.round(bytes / 1000 / ms)} MB/s`;
  console.log(
    `queued to assigned, on an idle worker: ${Date.parse(probe.started_at) - Date.parse(probe.created_at)} ms`,
  );
  console.log(`transfer of the original: ${speed(statSync(file).size, probe.prepareMs)}`);
  const audio = jobs.filter(({ kind }) => kind.startsWith("audio"));
  const stills = jobs.filter(({ kind }) => kind === "stills");
  for (const [name, some] of Object.entries({ probe: [probe], stills, audio, pieces }))
    console.log(`${name}: ${total(some, "renderMs")} ms of rendering in ${some.length} jobs`);
  const fromPieces = (value) => pieces.map(value);
  report(
    "piece assigned to render process started",
    fromPieces((job) => job.prepareMs),
  );
  report(
    "verification and handover of a piece",
    fromPieces((job) => job.handoverMs),
  );
  console.log(`the same, as throughput: ${speed(total(pieces, "bytes"), total(pieces, "handoverMs"))}`);
  report(
    "piece accepted to published",
    fromPieces((job) => job.publishedAt - Date.parse(job.finished_at)),
  );
  const ready = Date.parse(events.find(({ message }) => message === "video published").timestamp);
  const lastUnit = Math.max(...jobs.map(({ publishedAt }) => publishedAt ?? 0));
  console.log(`last unit published to playlists written: ${ready - lastUnit} ms`);
  await stop(worker.child);
  await cluster.remove();
}

await measureLifecycle();
await measureCosts();
