// Measures the real program with a large library: its start, its memory, the storage report, and lists under load.
//
//   [ROUNDS=3] node bench/scripts/library/library.mjs PROGRAM CLIP [--only start,lists,storage] [--older PROGRAM]
//
// target/release/examples/list_bench must be next to PROGRAM. An older program is measured in turns with the new one.
//
// @setup bench quality-clips
// @build bench
// @args target/footage/kinds/talk.mp4 ${OLDER:+--older "$OLDER"}

import assert from "node:assert/strict";
import { appendFileSync, cpSync, readFileSync, rmSync } from "node:fs";
import { Agent, get } from "node:http";
import { basename, dirname, join } from "node:path";
import { fetchJson, isOk } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { freeBox } from "../../../tests/support/files.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { median, percentile } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";

const usage = "library.mjs PROGRAM CLIP [--only start,lists,storage] [--older PROGRAM]";
const [{ only, older }, program, clip] = readArguments(usage, { only: "start,lists,storage", older: "" });
const ROUNDS = Number(process.env.ROUNDS ?? 3);
const programs = Object.entries(older ? { reelmesh: program, older } : { reelmesh: program });
/** Requests for each path and round, and the time between two of them. */
const REQUESTS = 1000;
const PAUSE_MS = 2;
const PATHS = [
  // The least that any request takes.
  "/api/v1/videos?limit=1",
  "/api/v1/videos?limit=50&sort=filename&status=ready",
  "/api/v1/videos?limit=50&sort=-created_at&tags=b-roll",
  "/api/v1/videos?limit=50&sort=filename&q=take-7",
  "/api/v1/videos?limit=50&sort=-size",
];

/** Returns a function that prepares a node of a program with a library of `videos`. */
const library = async (videos) => {
  const folder = temporaryFolder("library");
  await run(join(dirname(program), "examples", "list_bench"), ["--data-folder", folder, String(videos)]);
  return async (path) => {
    const node = await TestNode.create(path, "bench");
    // A first start marks the origin as that of this cluster; otherwise nothing would be published into it.
    await node.start();
    await node.encoders();
    await node.stop();
    for (const name of ["raft", "snap", "settings.json", "tls/log-begun"])
      rmSync(join(node.data, name), { recursive: true, force: true });
    cpSync(folder, node.data, { recursive: true });
    return node;
  };
};

const residentBytes = ({ pid }) => 1024 * Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "latin1"))[1]);

/** Seconds until the first health check and the first list are answered, and the memory then. */
const startOf = async (node, videos) => {
  const began = performance.now();
  const answered = async (path) => {
    await until(`${path} is answered`, () => isOk(`${node.url}${path}`), 300, 10);
    return (performance.now() - began) / 1000;
  };
  node.launch();
  const healthy = await answered("/healthz");
  const listed = await answered(PATHS[3]);
  const { total } = await fetchJson(`${node.url}${PATHS[0]}`);
  assert.equal(total, videos, "the whole library is there");
  await pause(2000);
  const bytes = residentBytes(node.child);
  await node.remove();
  return { healthy, listed, bytes };
};

const start = async (videos) => {
  const prepare = await library(videos);
  const empty = await startOf(await TestNode.create(program, "bench"), 0);
  const rows = Object.fromEntries(programs.map(([name]) => [name, []]));
  for (let round = 0; round < ROUNDS; round += 1)
    for (const [name, path] of programs) rows[name].push(await startOf(await prepare(path), videos));
  console.log(`Start with ${videos} videos; without any, the first list takes ${empty.listed.toFixed(2)} s`);
  for (const [name, results] of Object.entries(rows)) {
    const line = (what, unit, of, goal) => {
      const all = results.map((result) => of(result).toFixed(2)).join(" ");
      console.log(`  ${name}, ${what}: ${median(results.map(of)).toFixed(2)} ${unit} (goal: ${goal}; rounds: ${all})`);
    };
    line("/healthz", "s", ({ healthy }) => healthy, "at once");
    line("first list", "s", ({ listed }) => listed, 3);
    line("memory of a video", "kB", ({ bytes }) => (bytes - empty.bytes) / videos / 1000, 3);
  }
};

/** Milliseconds of each request for each of `PATHS`, which take turns on one connection. */
const latencies = async (node) => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const ask = (path) =>
    new Promise((resolve, reject) => {
      const began = performance.now();
      get(`${node.url}${path}`, { agent }, (answer) => {
        if (answer.statusCode !== 200) reject(new Error(`${path}: ${answer.statusCode}`));
        answer.on("end", () => resolve(performance.now() - began)).resume();
      }).on("error", reject);
    });
  const times = PATHS.map(() => []);
  for (let count = 0; count < REQUESTS; count += 1) {
    for (const [number, path] of PATHS.entries()) {
      times[number].push(await ask(path));
      await pause(PAUSE_MS);
    }
  }
  agent.destroy();
  return times;
};

/** Uploads one version of the clip after another. The result stops that, and returns their number. */
const keepUploading = (node) => {
  const file = join(node.folder, "clip.mp4");
  cpSync(clip, file);
  let [isWanted, count] = [true, 0];
  const uploading = (async () => {
    for (; isWanted; count += 1) {
      appendFileSync(file, freeBox(Buffer.from(String(count))));
      // The sender would be on another machine.
      await run("nice", ["-n", "19", node.program, "upload", "--server", node.url, file]);
      await pause(1000);
    }
  })();
  return async () => {
    isWanted = false;
    await uploading;
    return count;
  };
};

const lists = async (videos) => {
  const node = await (await library(videos))(program);
  await node.start();
  await node.encoders();
  const measure = async (what) => {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round += 1) rounds.push(await latencies(node));
    console.log(`Lists out of ${videos} videos, ${what}, in ms (goal: p99 2)`);
    for (const [number, path] of PATHS.entries()) {
      const at = (share) => rounds.map((times) => percentile(times[number], share));
      const all = at(0.99).map((ms) => ms.toFixed(2));
      const figures = `p50 ${median(at(0.5)).toFixed(2)}, p99 ${median(at(0.99)).toFixed(2)} (rounds: ${all.join(" ")})`;
      console.log(`  ${path.split("?")[1].padEnd(40)} ${figures}`);
    }
  };
  await measure("at rest");
  const stop = keepUploading(node);
  const running = async () => (await fetchJson(`${node.url}/api/v1/jobs?state=running`)).items.length;
  await until("renders run", async () => (await running()) > 1);
  await measure("during uploads and renders");
  const jobs = await running();
  assert.match(node.log, /unit published/);
  console.log(`  ${await stop()} uploads of ${basename(clip)} meanwhile; ${jobs} jobs ran at the end`);
  await node.remove();
};

/** Times the storage report, through the API and with the CLI. */
const storage = async (videos) => {
  const node = await (await library(videos))(program);
  node.launch();
  const url = `${node.url}/api/v1/storage`;
  await until("the library is loaded", () => isOk(`${node.url}${PATHS[0]}`), 300, 10);
  const { total } = await fetchJson(url);
  // The library is restored from a backup, so no node has its originals.
  assert.ok(total.renditions_bytes > videos * 7e7, "the whole library is counted");
  console.log(`Storage report with ${videos} videos, in ms (goal: 200)`);
  const requests = {
    "GET /storage": () => fetchJson(url),
    "reelmesh storage": () => run(program, ["storage", "--server", node.url]),
  };
  for (const [name, request] of Object.entries(requests)) {
    const times = [];
    for (let count = 0; count < 10 * ROUNDS; count += 1) {
      const began = performance.now();
      await request();
      times.push(performance.now() - began);
    }
    console.log(`  ${name.padEnd(20)} median ${median(times).toFixed(1)}, slowest ${Math.max(...times).toFixed(1)}`);
  }
  await node.remove();
};

if (only.includes("start")) await start(1_000_000);
if (only.includes("lists")) await lists(100_000);
// One video in 25 is still uploading, which leaves more than 1,000,000 originals.
if (only.includes("storage")) await storage(1_050_000);
