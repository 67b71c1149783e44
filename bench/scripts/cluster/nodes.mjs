// Measures the upload-to-ready time of one video on 1, 2 and 4 nodes, and the scaling efficiency. Each node
// gets the same CPU share through a cgroup.
//
//   node bench/scripts/cluster/nodes.mjs PROGRAM CLIP [--nodes 1,2,4] [--share 0.45]
//
// `--share` is in CPUs; the default is the most that four nodes can have at the same time on this machine.
// Needs root for the cgroups.
//
// @setup bench footage
// @build release
// @args target/footage/clip-60s-1080p30.mp4

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";
import { join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestCluster } from "../../../tests/support/node.mjs";
import { atExit, run } from "../../../tests/support/process.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";

const usage = "nodes.mjs PROGRAM CLIP [--nodes 1,2,4] [--share PROCESSORS]";
const [options, program, clip] = readArguments(usage, { nodes: "1,2,4", share: 0 });
const counts = options.nodes.split(",").map(Number);
const most = Math.max(4, ...counts);
const share = options.share || Number(((cpus().length * 0.9) / most).toFixed(2));

// ---- shares of the processors -----------------------------------------------------------------

const second = existsSync("/sys/fs/cgroup/cgroup.controllers");
const parent = second ? "/sys/fs/cgroup" : "/sys/fs/cgroup/cpu";
const period = 50_000;
const groups = [];
/** Creates a cgroup with the share of one node, and returns its folder. */
const createGroup = (name) => {
  const group = join(parent, `reelmesh-bench-${process.pid}-${name}`);
  mkdirSync(group);
  groups.push(group);
  const quota = Math.round(share * period);
  if (second) writeFileSync(join(group, "cpu.max"), `${quota} ${period}`);
  else {
    writeFileSync(join(group, "cpu.cfs_period_us"), `${period}`);
    writeFileSync(join(group, "cpu.cfs_quota_us"), `${quota}`);
  }
  return group;
};
const removeGroups = () => {
  if (groups.length === 0) return;
  // The workers of a node end a moment after it.
  spawnSync("sleep", ["0.5"]);
  for (const group of groups.splice(0)) rmdirSync(group);
};
atExit(removeGroups);
try {
  if (second) writeFileSync(join(parent, "cgroup.subtree_control"), "+cpu");
  createGroup("try");
  removeGroups();
} catch (error) {
  console.error(`!! SKIPPED: the kernel gives no shares of the processors here (${error.code ?? error.message}); run as root`);
  process.exit(3);
}

// ---- a cluster --------------------------------------------------------------------------------

const measure = async (count) => {
  const names = Array.from({ length: count }, (_, number) => `n${number}`);
  const cluster = await TestCluster.create(program, names, '[limits]\ndisk_reserve = "64MiB"', "shared = true");
  for (const [number, node] of cluster.nodes.entries()) {
    node.section = `role = "${number < (count < 3 ? 1 : 3) ? "voter" : "learner"}"`;
    // Join the cgroup before the node starts, so that its workers are in it too.
    node.through = ["sh", "-c", `echo $$ > ${createGroup(node.name)}/cgroup.procs && exec "$0" "$@"`];
  }
  await cluster.form();
  const { url } = cluster.nodes[0];
  // The first start creates GStreamer's plug-in registry and tests the encoders, which is not part of
  // rendering.
  const isSettled = async () => {
    const { items } = await fetchJson(`${url}/api/v1/nodes`);
    return items.length === count && items.every((item) => item.encoders.length > 0 && item.member === item.role);
  };
  await until("encoders, votes", isSettled, 120);
  await pause(4000);
  const began = performance.now();
  const seconds = () => (performance.now() - began) / 1000;
  let isUploading = true;
  const seen = new Map();
  const watch = async () => {
    while (isUploading && process.env.VERBOSE) {
      const jobs = await fetchJson(`${url}/api/v1/jobs?limit=200`).catch(() => ({ items: [] }));
      for (const job of jobs.items) {
        const text = `${job.state} ${job.node ?? ""}`;
        const name = `${job.kind} ${job.unit ?? ""} ${job.id.slice(-4)}`;
        if (seen.get(name) !== text) console.log(`    ${seconds().toFixed(1)} s ${name}: ${text}`);
        seen.set(name, text);
      }
      await pause(250);
    }
  };
  const watching = watch();
  await run(program, ["upload", "--json", "--wait", "--server", url, clip]);
  const wall = seconds();
  isUploading = false;
  await watching;
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  await cluster.remove();
  removeGroups();
  return wall;
};

const walls = new Map();
for (const count of counts) {
  const wall = await measure(count);
  walls.set(count, wall);
  const alone = walls.get(1);
  const gained = alone && count > 1 ? `, efficiency ${(alone / count / wall).toFixed(2)}${count === 4 ? " (wanted: 0.85)" : ""}` : "";
  console.log(`${count} ${count === 1 ? "node" : "nodes"} of ${share} processors each: ready after ${wall.toFixed(1)} s${gained}`);
}
console.log(`load of the machine: ${loadavg().map((load) => load.toFixed(1)).join(" ")}`);
