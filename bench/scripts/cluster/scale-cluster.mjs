// Fills three nodes with a realistic library, and checks that refusals, snapshots and a joining node cause no election,
// and that the nodes write their snapshots at a clean stop.
//
//   node bench/scripts/cluster/scale-cluster.mjs PROGRAM [--files 1000000] [--card 500] [--extra 0] [--folder PATH]
//
// `--extra` adds sidecar files to each card. They upload in batches, so the fill is faster, but has fewer videos.
// With `--folder`, the cluster is kept, and the same command resumes an interrupted fill. The report covers all runs
// in that folder. Elections while the nodes start don't count. Four copies of the catalogue must fit into memory.
//
// @setup test
// @build release
// @args --files 100000

import assert from "node:assert/strict";
import { createReadStream, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { temporaryFolder } from "../../../tests/support/process.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { Client } from "../../support/scale/client.mjs";
import { memoryOf, PATIENCE_S } from "../../support/scale/cluster.mjs";
import { Library, REFUSALS } from "../../support/scale/library.mjs";

const FILES_BEFORE_STOP = 10_000;

const usage = "scale-cluster.mjs PROGRAM [--files 1000000] [--card 500] [--extra 0] [--folder PATH]";
const [options, program] = readArguments(usage, { files: 1_000_000, card: 500, extra: 0, folder: "" });

const folder = join(options.folder || temporaryFolder("scale"), "scale-cluster");
const library = await Library.open(program, folder, ["a", "b", "c"], options.card, options.extra);
const { cluster, client } = library;
const { state } = cluster;
const voters = [...cluster.nodes];
state.elections ??= [];
state.snapshots ??= {};

await removeLearners();
await caughtUp(voters);
let term = await highestTerm();
const logOffsets = new Map(voters.map((node) => [node, statSync(cluster.logFile(node)).size]));

await library.fill(options.files, () => record("the fill"));
await refuseChanges();
await record("refusals");
await joinLearner();
await record("a joining node");

for (const node of voters) {
  const { resident, peak } = memoryOf(node);
  const { count = 0, files = 0 } = state.snapshots[node.name] ?? {};
  const memory = `${Math.round(resident / 1e6)} MB resident, ${Math.round(peak / 1e6)} MB at the peak`;
  console.log(`Node ${node.name}: ${memory}, ${count} snapshots${count ? `, the last at ${files} files` : ""}`);
  if (!count) console.log(`SKIPPED: node ${node.name} wrote no snapshot; use more files`);
}
await removeLearners();
await restart();
await cluster.stopNodes();

console.log(`Elections up to ${library.files} files: ${state.elections.length}`);
if (state.elections.length > 0) {
  console.table(state.elections);
  process.exitCode = 1;
}

async function raftMetric(node, name) {
  const { text } = await new Client(node, client.variables).send("GET /metrics");
  const match = new RegExp(`^reelmesh_raft_${name}\\S* (\\d+)`, "m").exec(text);
  assert(match, `${node.name} doesn't report its ${name}`);
  return Number(match[1]);
}

async function highestTerm() {
  return Math.max(...(await Promise.all(voters.map((node) => raftMetric(node, "term")))));
}

async function caughtUp(nodes) {
  const index = await raftMetric(client.node, "applied_index");
  for (const node of nodes) {
    const hasIndex = async () => (await raftMetric(node, "applied_index")) >= index;
    await until(`${node.name} has caught up`, hasIndex, PATIENCE_S, 250);
  }
}

/** Saves the elections and snapshots since the last call. Every election raises the Raft term. */
async function record(during) {
  const current = await highestTerm();
  if (current > term) {
    state.elections.push({ during, files: library.files, terms: current - term, load: loadavg()[0] });
    console.error(`An election during ${during}, at ${library.files} files`);
  }
  term = current;

  for (const [node, start] of logOffsets) {
    const input = createReadStream(cluster.logFile(node), { start });
    for await (const line of createInterface({ input })) {
      if (!line.includes("snapshot written")) continue;
      state.snapshots[node.name] = { count: (state.snapshots[node.name]?.count ?? 0) + 1, files: library.files };
    }
    logOffsets.set(node, start + input.bytesRead);
  }
  cluster.save();
}

async function refuseChanges() {
  const times = [];
  for (const node of [...voters, ...voters]) {
    const editor = new Client(node, { ...client.variables, n: cluster.nextSerial() });
    for (const { refused } of Object.values(REFUSALS)) {
      const { status, text, ms } = await editor.send(refused);
      await record("refusals");
      assert.equal(status, 403, text);
      times.push(ms);
    }
  }
  await caughtUp(voters);
  console.log(`The slowest of ${times.length} refusals took ${Math.max(...times).toFixed(1)} ms`);
}

/** A learner gets the whole catalogue as a voter does, and leaves the majority intact if the run is interrupted. */
async function joinLearner() {
  const data = join(cluster.folder, "learner");
  rmSync(data, { recursive: true, force: true });
  const node = await cluster.addNode(`learner${cluster.nextSerial()}`, { role: "learner", data });
  const token = await cluster.run("tokens", "create", "--role", "learner", "--server", client.node.url);

  const started = performance.now();
  await cluster.startNodes([node], { REELMESH_JOIN_TOKEN: token });
  await caughtUp([node]);
  console.log(`A new node joined and caught up in ${((performance.now() - started) / 1000).toFixed(1)} s`);
}

/** Restarts all nodes at once, directly after more uploads. A node can leave a few entries that replay in a moment. */
async function restart() {
  await library.fill(library.files + FILES_BEFORE_STOP);
  await caughtUp(voters);
  const index = await raftMetric(client.node, "applied_index");

  const stopping = performance.now();
  await cluster.stopNodes();
  const starting = performance.now();
  for (const node of voters) {
    // A snapshot's name ends with the index of its last entry.
    const names = readdirSync(join(node.data, "snap"));
    const saved = Math.max(0, ...names.map((name) => Number(/(\d+)\.snap$/.exec(name)?.[1] ?? 0)));
    const hasFailed = readFileSync(cluster.logFile(node), "utf8").includes("the next start replays the log");
    const outcome = hasFailed ? "FAILED" : "stopped";
    console.log(`Node ${node.name} ${outcome}: ${Math.max(0, index - saved)} entries to replay`);
    if (hasFailed) process.exitCode = 1;
  }

  await cluster.startNodes(voters);
  const [stopS, startS] = [starting - stopping, performance.now() - starting].map((ms) => (ms / 1000).toFixed(1));
  console.log(`All nodes stopped in ${stopS} s, and were ready again after ${startS} s`);
}

async function removeLearners() {
  const { items } = await client.must("GET /nodes");
  for (const { name } of items.filter(({ role }) => role === "learner")) await client.must(`DELETE /nodes/${name}`);
}
