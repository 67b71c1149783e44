// Upgrades three voters of the previous release whose own upgrade was never finalised.

import assert from "node:assert/strict";
import { join } from "node:path";
import { TestCluster } from "../node.mjs";
import { run } from "../process.mjs";
import { RELEASES } from "../released/baseline.mjs";
import { unpack } from "../released/fixture.mjs";
import { checkWaitsFor } from "../released/migration.mjs";
import { until } from "../wait.mjs";

const NAMES = ["a", "b", "c"];
const SETTINGS = `[limits]
disk_reserve = "64MiB"
[cluster]
raise_level_after = "0s"
restart_after_upgrade = false`;

async function levelOf(node) {
  const metrics = await (await fetch(`${node.url}/metrics`)).text();
  return Number(/^reelmesh_cluster_level (\d+)$/m.exec(metrics)[1]);
}

/** Restores the backup of the release before the previous one with `older`. Returns the cluster and its format level. */
async function startCluster(older) {
  const { work } = await unpack(join("tests/released", RELEASES[1]));
  const cluster = await TestCluster.create(older, NAMES, SETTINGS);
  const [first, ...others] = cluster.nodes;
  cluster.configure();
  await cluster.run("restore", join(work, "catalogue.backup"), "--config", cluster.config, "--node", first.name);
  first.launch();
  await first.ready();
  for (const node of others) {
    const token = await cluster.run("tokens", "create", "--role", "voter", "--server", first.url);
    await node.start({ REELMESH_JOIN_TOKEN: token });
  }

  const allVote = () => nodesAt(first).filter(({ member, state }) => member === "voter" && state === "up").length === 3;
  await until("all nodes vote", allVote, 60, 500);
  return [cluster, await levelOf(first)];
}

const lines = (node, ...words) => node.command([...words, "--json"]).split("\n");
const nodesAt = (node) => lines(node, "nodes", "ls").map((line) => JSON.parse(line));
const videosAt = (node) => lines(node, "ls").map((line) => JSON.parse(line).id);

/** The first upgraded voter finalises the earlier upgrade, and the other two keep running. */
export async function checkRolling(program, older) {
  const [cluster, level] = await startCluster(older);
  const [first, , last] = cluster.nodes;
  const videos = videosAt(first);

  await last.stop();
  last.program = program;
  await last.start();

  for (const node of cluster.nodes) {
    await until(`${node.name} is migrated`, async () => (await levelOf(node)) === level + 1);
    assert.deepEqual(videosAt(node), videos);
  }
  await cluster.remove();
}

/** One voter waits, two are enough, and the third can be removed. That one can recover a cluster of its own. */
export async function checkMissingVoter(program, older) {
  const [cluster, level] = await startCluster(older);
  const [first, second, dead] = cluster.nodes;
  const videos = videosAt(first);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of cluster.nodes) node.program = program;

  await checkWaitsFor(first, NAMES);
  await Promise.all([second.start(), first.ready()]);
  assert.equal(await levelOf(first), level + 1);
  assert.deepEqual(videosAt(first), videos);

  first.command(["nodes", "rm", dead.name, "--partial"]);
  const isFinalised = () => run(program, ["cluster", "finalise", "--server", first.url]).catch(() => false);
  await until("the upgrade is finalised", isFinalised, 30, 500);
  assert.equal(await levelOf(first), level + 2);

  await Promise.all([first.kill(), second.kill()]);
  await run(program, ["cluster", "recover", "--confirm-nodes-lost", "--config", cluster.config, "--node", dead.name]);
  await dead.start();
  assert.equal(await levelOf(dead), level + 1);
  assert.deepEqual(videosAt(dead), videos);
  await cluster.remove();
}
