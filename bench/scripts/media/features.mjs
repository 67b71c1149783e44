// Times Reelmesh's features on a single node, each beside the tools that a user would run instead, at two sizes.
//
//   node bench/scripts/media/features.mjs PROGRAM [--rows NAME,PREFIX] [--size small|large] [--rounds 1] [--list]
//
// The large size is ten times the small one. At that size, a row that takes over half a second must take at most 1.2
// times the peer's wall time, and no row's CPU time may grow faster than its input, with a tenth allowed for noise.
// CPU time covers the client, the node and its workers, until the node is idle again.
//
// The rows are in bench/support/features, and their inputs are cached in target/footage/features. Each scenario there
// is a function of the scale, 1 or 10, that returns:
//
//   rows       [name, our command, [the peer's title, its command], [a command that checks our result, its output]]
//              Commands write to the folder `out`. Rows with the same command share its measurement.
//   size       the size in words
//   prepare    a command that runs first, and isn't timed
//   isolates   whether each command gets a new node; otherwise each round does
//   hasLadder  whether the node has the default ladder; otherwise a tiny one saves time in `prepare`
//   calls      how often a very short command is repeated
//   outputMb   roughly how much a command writes, if that is enough to need warm memory
//
// @setup features footage-sources ascmhl oiio otio python
// @build release

import assert from "node:assert/strict";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { temporaryFolder } from "../../../tests/support/process.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { measureRound, printTable } from "../../support/comparison.mjs";
import { EDITING } from "../../support/features/editing.mjs";
import { RENDERING } from "../../support/features/rendering.mjs";
import { Shell } from "../../support/features/shell.mjs";
import { TRANSFERS } from "../../support/features/transfers.mjs";
import { cpuSeconds } from "../../support/process-usage.mjs";
import { warm } from "../../support/warm-memory.mjs";

const SCENARIOS = [...RENDERING, ...EDITING, ...TRANSFERS];
const SCALES = { small: 1, large: 10 };
const [SECONDS_MIN, RATIO_MAX, GROWTH_MAX] = [0.5, 1.2, 11];

const defaults = { rows: "", size: "", rounds: 1, list: false };
const [options, program] = readArguments("features.mjs PROGRAM [OPTIONS]", defaults);
const prefixes = options.rows.split(",");
const sizes = options.size ? [options.size] : Object.keys(SCALES);
const names = SCENARIOS.flatMap((scenario) => scenario(1).rows.map(([name]) => name));
/** A full name selects only its own row. */
const selects = (prefix, name) => (names.includes(prefix) ? name === prefix : name.startsWith(prefix));
const isSelected = (name) => prefixes.some((prefix) => selects(prefix, name));

const isValid = prefixes.every((prefix) => names.some((name) => selects(prefix, name))) && options.rounds >= 1;
if (options.list || !isValid || !sizes.every((size) => size in SCALES)) {
  console.log(`The sizes are small and large, --rounds is at least 1, and the rows are:\n${names.join("\n")}`);
  process.exit(options.list ? 0 : 2);
}

/** Starts a node, and prepares `scenario` on it. */
async function start({ hasLadder, prepare = ":" }) {
  const ladder = hasLadder ? "" : "[render]\nladder = [{ height = 64, video_kbps = 100 }]";
  const settings = `[cluster]\ncopies = 1\n${ladder}`;
  const node = await TestNode.create(program, "bench", { settings, scansPlugins: false });
  const shell = new Shell(node.folder, { REELMESH: node.program, REELMESH_URL: node.url, REELMESH_TOKEN: "" });
  await node.start();
  await node.encoders();
  await shell.run(prepare);
  return { node, shell };
}

/** Waits until the node and its workers have stopped working, and returns their CPU time. */
const idleCpu = ({ child }) =>
  until("the node is idle", async () => {
    const before = cpuSeconds(child.pid);
    await pause(100);
    const after = cpuSeconds(child.pid);
    return after - before < 0.015 && after;
  });

async function measure({ node, shell }, { calls = 1, outputMb = 0 }, command, check) {
  await shell.generateInputs(command);
  await shell.run("rm -rf out; mkdir out");
  await idleCpu(node);
  await shell.run("sync");
  if (outputMb) await warm(3 * outputMb * 1e6);

  const before = cpuSeconds(node.child.pid);
  const { wall, cpu } = await shell.run(`for _ in {1..${calls}}; do ${command}; done`);
  const nodeCpu = (await idleCpu(node)) - before;

  const megabytes = Number.parseInt((await shell.run("du --apparent-size -sB1 out")).output, 10) / 1e6;
  if (check) assert.equal((await shell.run(check[0])).output, String(check[1]), check[0]);
  return { wall: wall / calls, cpu: (cpu + nodeCpu) / calls, megabytes };
}

/** For each row's name, its `peer`, its `size` in words, and the `small` and `large` rounds. */
const results = new Map();
const failed = new Set();

async function runRound(scenario, size, number) {
  const measured = new Map();
  let stage;
  const once = (side, command, check) => async () => {
    const key = `${side} ${command}`;
    if (measured.has(key)) return measured.get(key);
    if (!stage || scenario.isolates) {
      await stage?.node.remove();
      stage = await start(scenario);
    }
    measured.set(key, await measure(stage, scenario, command, check));
    return measured.get(key);
  };

  for (const [name, command, [peer, peerCommand], check] of scenario.rows.filter(([name]) => isSelected(name))) {
    try {
      const programs = Object.entries({ ours: once("ours", command, check), theirs: once("theirs", peerCommand) });
      const round = await measureRound(programs, number);
      const result = results.get(name) ?? { peer, small: [], large: [] };
      results.set(name, { ...result, size: scenario.size, [size]: [...result[size], round] });
      console.log(`${name}, ${scenario.size}: ${times(round.ours)} s against ${times(round.theirs)} s`);
    } catch (error) {
      console.error(`FAILED: ${name}, ${scenario.size}: ${error.message}`);
      failed.add(name);
    }
  }
  await stage?.node.remove();
}

const times = ({ cpu, wall }) => [cpu, wall].map((seconds) => seconds.toFixed(seconds < 0.1 ? 3 : 2)).join(" / ");

/** The medians of the rounds at one size. */
function summarise(rounds) {
  const medianOf = (value, key) => [key, median(rounds.map((round) => value(round, key)))];
  const of = (value) => Object.fromEntries(["cpu", "wall", "megabytes"].map((key) => medianOf(value, key)));
  const [ours, theirs] = ["ours", "theirs"].map((side) => of((round, key) => round[side][key]));
  return { ours, theirs, ratio: of((round, key) => round.ours[key] / round.theirs[key]) };
}

function tableRow([name, result]) {
  const [small, large] = [result.small, result.large].map((rounds) => (rounds.length ? summarise(rounds) : null));
  const { ours, theirs, ratio } = large ?? small;
  const hasBoth = small && large;
  const ratios = (key) => ratio[key].toFixed(2) + (hasBoth ? ` (${small.ratio[key].toFixed(2)})` : "");
  const growth = hasBoth ? ["ours", "theirs"].map((side) => large[side].cpu / small[side].cpu) : [];
  const isSlow = ours.wall > SECONDS_MIN && ratio.wall > RATIO_MAX;
  const misses = [isSlow && "time", growth[0] > GROWTH_MAX && "growth"].filter(Boolean);
  return [
    ...[name, result.size, times(ours), `${result.peer}: ${times(theirs)}`, ratios("cpu"), ratios("wall")],
    growth.map((factor) => factor.toFixed(1)).join(" / "),
    ours.megabytes > 1 ? [ours, theirs].map(({ megabytes }) => megabytes.toFixed(1)).join(" / ") : "",
    large ? (misses.length ? `**missed: ${misses.join(", ")}**` : "met") : "",
  ];
}

// Python compiles its modules when it first imports them.
await new Shell(temporaryFolder("warm-up")).run(`tool python python -c 'import reelmesh'; ascmhl create --help
  tool otio otiopluginfo; tool oiio oiiotool --version; tool oiio python -c 'import numpy.fft, numpy.typing'`);

for (const scenario of SCENARIOS)
  for (const size of sizes)
    for (let number = 0; number < options.rounds; number += 1) await runRound(scenario(SCALES[size]), size, number);

const head = ["Row", "Size", "Reelmesh, CPU / wall s", "Peer, CPU / wall s", "CPU ratio (small)", "Wall ratio (small)"];
printTable([...head, "CPU growth, Reelmesh / peer", "MB, Reelmesh / peer", "Target"], [...results].map(tableRow));
console.log(`\nTargets: a wall ratio of up to ${RATIO_MAX} above ${SECONDS_MIN} s, and growth up to ${GROWTH_MAX}.`);
if (failed.size) console.error(`Failed rows: ${[...failed].join(", ")}`);
process.exit(failed.size ? 1 : 0);
