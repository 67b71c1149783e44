// Faults of nodes: kill, freeze, regular stop, full disk and power loss.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { measuresTimes } from "../node.mjs";
import { isRunning } from "../process.mjs";
import { pause } from "../wait.mjs";

export const kill = async ({ cluster, writers, rounds, random, complain, quantiles }) => {
  const took = [];
  for (let round = 0; round < rounds; round += 1) {
    const victim = await cluster.leader();
    await pause(200 + random() * 300);
    const since = performance.now();
    await victim.kill();
    took.push(await writers.next(since, victim));
    await victim.start();
  }
  quantiles("writes again after the leader was killed", took, " (wanted: p95 1500, most 3000)");
  if (measuresTimes && took.some((ms) => ms > 3000)) complain("a leader's death held writers up for more than 3 s");
};

export const handOver = async ({ cluster, writers, rounds, quantiles }) => {
  const gaps = [];
  for (let round = 0; round < Math.ceil(rounds / 2); round += 1) {
    const old = await cluster.leader();
    await pause(500);
    const since = performance.now();
    await old.stop();
    await pause(300);
    gaps.push(writers.longestGap(since, performance.now(), old));
    await old.start();
  }
  quantiles("longest wait of writers at a planned hand-over", gaps, " (wanted: 50)");
};

export const frozenFollower = async ({ cluster, writers, rounds, quantiles }) => {
  const gaps = [];
  for (let round = 0; round < Math.ceil(rounds / 4); round += 1) {
    const head = await cluster.leader();
    const frozen = cluster.nodes.find((node) => node !== head);
    await pause(500);
    const since = performance.now();
    frozen.child.kill("SIGSTOP");
    await pause(4000);
    frozen.child.kill("SIGCONT");
    await pause(1500);
    gaps.push(writers.longestGap(since, performance.now(), frozen));
  }
  quantiles("longest wait of writers while a follower was frozen and came back", gaps, " (wanted: 50)");
};

export const frozenLeader = async ({ cluster, writers, rounds, quantiles }) => {
  const took = [];
  for (let round = 0; round < Math.ceil(rounds / 4); round += 1) {
    const frozen = await cluster.leader();
    const since = performance.now();
    frozen.child.kill("SIGSTOP");
    took.push(await writers.next(since, frozen));
    await pause(3000);
    frozen.child.kill("SIGCONT");
    await frozen.ready();
  }
  quantiles("writes again after the leader was frozen", took, "");
};

export const fullDisk = async ({ cluster, writers }) => {
  for (const leads of [false, true]) {
    const head = await cluster.leader();
    const full = leads ? head : cluster.nodes.find((node) => node !== head);
    const since = performance.now();
    const filler = `of=${full.disk}/filler`;
    const filling = spawn("dd", ["if=/dev/zero", filler, "bs=1M"], { stdio: "ignore" });
    await once(filling, "exit");
    await writers.next(since, full);
    await pause(3000);
    rmSync(join(full.disk, "filler"));
    if (!isRunning(full.child)) await full.start();
    await full.ready();
  }
};

export const powerCut = async ({ cluster, writers, rounds, random }) => {
  for (let round = 0; round < rounds; round += 1) {
    const head = await cluster.leader();
    const victim = round % 2 === 0 ? head : cluster.nodes.find((node) => node !== head);
    await pause(200 + random() * 500);
    await cluster.losePower(victim);
    await victim.start();
    if (round % 5 === 4) await writers.checkAll(`power cut ${round + 1}`);
  }
};

export const powerCutOfAll = async ({ cluster, rounds }) => {
  for (let round = 0; round < Math.ceil(rounds / 5); round += 1) {
    await pause(500);
    for (const node of cluster.nodes) await cluster.losePower(node);
    for (const node of cluster.nodes) node.launch();
    for (const node of cluster.nodes) await node.ready();
  }
};
