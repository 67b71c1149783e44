// Forms clusters from a configuration file and join secrets, in every start order, and checks who is refused.
//
//     node tests/system/long/cluster/join-secret.mjs PROGRAM
//
// @seconds 35
// @covers node/cluster/src/membership node/base/src/join_secret.rs node/src/app/identity.rs
// @covers crates/catalog/src/cluster/open_names.rs node/api/src/cluster/node_urls.rs

import assert from "node:assert/strict";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster, TestNode } from "../../../support/node.mjs";
import { removeFolder } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [, program] = readArguments("join-secret.mjs PROGRAM");

const secretFile = (node) => join(node.folder, `${node.name}.secret`);
const setSecret = (node, secret) => {
  writeFileSync(secretFile(node), secret);
  node.env = { REELMESH_JOIN_SECRET_FILE: secretFile(node) };
};
const logs = (node, text) => until(`${node.name} logs "${text}"`, () => node.log.includes(text), 60);
const hasCaKey = (node) => existsSync(join(node.data, "tls/authority.key"));
const nodesAt = async (node) => (await fetchJson(`${node.url}/api/v1/nodes`)).items;
const threeVoters = (node) =>
  until("three voters", async () => (await nodesAt(node)).filter(({ member }) => member === "voter").length === 3, 60);

/** Starts the voters a, b and c in `order`, each once the one before it is ready or waiting. Never runs `apply`. */
async function form(order) {
  const cluster = await TestCluster.create(program, ["a", "b", "c"], '[limits]\ndisk_reserve = "64MiB"');
  cluster.configure();
  const secret = await cluster.run("cluster", "secret");
  for (const node of cluster.nodes) setSecret(node, secret);

  for (const name of order) {
    const node = cluster.node(name);
    if (name === "a") await cluster.run("cluster", "init", "--config", cluster.config, "--node", name);
    node.launch();
    await (cluster.node("a").child ? node.ready() : logs(node, "joining with the join secret"));
  }

  for (const node of cluster.nodes) await node.ready();
  await threeVoters(cluster.node("a"));
  console.log(`start order ${order}`);
  return cluster;
}

for (const order of ["acb", "bac", "bca", "cab", "cba"]) await (await form(order)).remove();

const cluster = await form("abc");
const [a, b, c] = cluster.nodes;
const apply = (...options) => cluster.run("apply", "--no-wait", "--server", b.url, cluster.config, ...options);
const derive = (role) => cluster.run("cluster", "secret", "--role", role, "--from", secretFile(b));

console.log("a secret from before a rotation is refused");
const learner = await TestNode.in(cluster.folder, program, "d", { role: "learner" });
setSecret(learner, await derive("learner"));
const rotated = await cluster.run("cluster", "secret");
for (const node of [a, b, c]) setSecret(node, rotated);
cluster.nodes.push(learner);
cluster.configure();
learner.launch();
await logs(learner, "a different join secret");
await learner.kill();

console.log("an unlisted name waits for `apply`, and no node restarts");
setSecret(learner, await derive("learner"));
learner.launch();
await logs(learner, "does not expect a learner");
learner.child.kill("SIGHUP");
await logs(learner, "SIGHUP: ignored");
assert.equal((await fetch(`${learner.url}/api/v1/nodes`)).status, 503);
assert.doesNotMatch(await apply(), /restart/);
await learner.ready();
assert.equal(hasCaKey(learner), false);
await until("the failover address", async () => (await nodesAt(b)).some(({ page_url }) => page_url === learner.url));
const { headers } = await fetch(`${b.url}/api/v1/nodes`, { headers: { origin: learner.url } });
assert.equal(headers.get("access-control-allow-origin"), learner.url);
assert.ok(headers.get("content-security-policy").includes(learner.url));

console.log("an emptied first node neither creates a cluster nor joins");
await a.stop();
removeFolder(a.data);
a.launch();
await logs(a, "has already joined");
assert.equal(hasCaKey(a), false);
await a.kill();

console.log("a removed name stays closed after `apply`");
assert.match(await apply("--readmit", "a"), /nodes rm a/);
await cluster.run("nodes", "rm", "a", "--server", b.url);
assert.match(await apply(), /--readmit a/);
a.launch();
await logs(a, "was removed");
await a.kill();

console.log("a worker's secret is refused under a voter's open name");
await apply("--readmit", "a");
setSecret(a, await derive("worker"));
// Only this node reads the changed file, which must still have three voters.
[a.role, learner.role] = ["worker", "voter"];
cluster.configure();
a.launch();
await logs(a, "does not expect a worker");
await a.kill();

console.log("a readmitted voter joins");
[a.role, learner.role] = ["voter", "learner"];
cluster.configure();
setSecret(a, rotated);
a.launch();
await a.ready();
await threeVoters(b);
assert.ok(hasCaKey(a));

await cluster.remove();
