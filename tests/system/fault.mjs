// Injects all supported faults into a cluster of three real nodes during continuous writes. Checks that
// nothing is lost, and reports how long writes were blocked.
//
//   node tests/system/fault.mjs PROGRAM [--seed 1] [--rounds 20] [--only NAME,NAME] [--clip FILE] [--pause-ms N]
//
// With a clip, it also uploads the clip, kills the node that renders it, and checks every segment.
// Each writer waits --pause-ms between its writes.
//
// The test runs in its own network and mount namespaces, so nothing is left behind. Each node has an ext4
// file system on a loop device, and traffic between nodes passes through a relay that drops, delays and
// blocks packets as determined by the seed. Needs root.
//
// @setup test
// @seconds 30
// @args --rounds 2 --only kill,powerCut

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readArguments } from "../support/arguments.mjs";
import { seeded } from "../support/chance.mjs";
import { measuresTimes } from "../support/node.mjs";
import { run } from "../support/process.mjs";
import { pause } from "../support/wait.mjs";
import { FaultCluster } from "../support/fault/cluster.mjs";
import * as cards from "../support/fault/cards.mjs";
import * as crashes from "../support/fault/crashes.mjs";
import * as network from "../support/fault/network.mjs";
import * as rendering from "../support/fault/rendering.mjs";
import * as surroundings from "../support/fault/surroundings.mjs";
import { Writers } from "../support/fault/writers.mjs";

const usage = "fault.mjs PROGRAM [--seed N] [--rounds N] [--only NAME,NAME] [--clip FILE] [--pause-ms N]";
const [options, program] = readArguments(usage, { seed: 1, rounds: 20, only: "", clip: "", "pause-ms": measuresTimes ? 5 : 50 });
const { seed, rounds, clip } = options;
const only = options.only.split(",").filter(Boolean);

if (!process.env.REELMESH_FAULT_INSIDE) {
  const tools = ["unshare", "ip", "mkfs.ext4", "mount", "perl"];
  const missing = tools.filter((tool) => spawnSync("sh", ["-c", `command -v ${tool}`]).status !== 0);
  if (process.getuid() !== 0) missing.push("root");
  else if (spawnSync("unshare", ["--mount", "--net", "true"]).status !== 0) missing.push("namespaces");
  else if (spawnSync("losetup", ["--find"]).status !== 0) missing.push("loop devices");
  if (missing.length > 0) {
    console.error(`!! SKIPPED: the fault test needs ${missing.join(", ")}`);
    process.exit(3);
  }
  const inside = spawn(
    "unshare",
    ["--mount", "--net", "--propagation", "private", process.execPath, ...process.argv.slice(1)],
    { stdio: "inherit", env: { ...process.env, REELMESH_FAULT_INSIDE: "1" } },
  );
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => inside.kill("SIGTERM"));
  const [code] = await once(inside, "exit");
  process.exit(code ?? 1);
}

const { random } = seeded(seed);
let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};
const figures = [];
const quantiles = (what, numbers, limit) => {
  const sorted = [...numbers].sort((a, b) => a - b);
  const at = (share) => Math.round(sorted[Math.min(sorted.length - 1, Math.ceil(share * sorted.length) - 1)]);
  figures.push(`${what}: ${sorted.length} times, p50 ${at(0.5)} ms, p95 ${at(0.95)} ms, most ${at(1)} ms${limit}`);
};

const scenarios = { ...crashes, ...cards, ...network, ...rendering, ...surroundings };
const unknown = only.filter((name) => !(name in scenarios));
if (unknown.length > 0) {
  console.error(`no such fault: ${unknown.join(", ")} (there are ${Object.keys(scenarios).join(", ")})`);
  process.exit(2);
}
const names = Object.keys(scenarios).filter((name) => only.length === 0 || only.includes(name));

await run("ip", ["link", "set", "lo", "up"]);
console.log(`three nodes, ${rounds} rounds, seed ${seed}`);
const cluster = await FaultCluster.start(program, random, clip !== "");
const writers = new Writers(cluster, `fault-${seed}`, options["pause-ms"], complain);
const test = { cluster, writers, rounds, random, complain, figures, quantiles, clip };
try {
  writers.begin();
  await pause(1000);
  for (const name of names) {
    const [began, before] = [performance.now(), writers.acks.length];
    await scenarios[name](test);
    for (const node of cluster.nodes) await node.ready();
    await pause(500);
    await writers.checkAll(name);
    const secs = Math.round((performance.now() - began) / 1000);
    console.log(`  ${name}: ${writers.acks.length - before} writes acknowledged in ${secs} s`);
  }
  await writers.end();
  await pause(1000);
  await writers.checkAll("at the end");
  for (const figure of figures) console.log(figure);
} catch (error) {
  complain(String(error?.stack ?? error));
}
await writers.end();
console.log(failures === 0 ? `nothing lost of ${writers.acks.length} acknowledged writes` : `${failures} failures`);
process.exit(failures === 0 ? 0 : 1);
