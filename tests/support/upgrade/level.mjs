// The level of the cluster: how it is raised, who holds it up, and that an older program keeps its hands off data of the
// new level.

import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join, relative } from "node:path";
import { isRunning, killNow, run } from "../process.mjs";
import { eventually, until } from "../wait.mjs";

/** What a node says of the cluster's level; undefined if its program has no levels. */
export const levelAt = async (node) => {
  const answer = await fetch(`${node.url}/api/v1/cluster/level`, { signal: AbortSignal.timeout(10_000) });
  if (answer.status === 404) return undefined;
  if (!answer.ok) throw new Error(`${node.name} does not say the level: ${answer.status} ${await answer.text()}`);
  return answer.json();
};

/** Raises the level by command, and returns the exit code and what was printed. */
const raise = (node) =>
  run(node.program, ["cluster", "finalise", "--json", "--server", node.url]).then(
    ({ stdout, stderr }) => ({ code: 0, said: stdout + stderr }),
    ({ code, stdout, stderr }) => ({ code, said: `${stdout}${stderr}` }),
  );

/** The raise must be refused because of `older`, which runs the older program. Returns the sentence. */
export const mustWaitFor = async (node, older) => {
  const before = await levelAt(node);
  if (!before.waits_for.some((member) => member.node === older.name))
    throw new Error(`the next level does not wait for ${older.name}: ${JSON.stringify(before)}`);
  const { code, said } = await raise(node);
  if (code !== 5 || !said.includes(older.name))
    throw new Error(`a raise with ${older.name} at the older program ends with code ${code}: ${said}`);
  const after = await levelAt(node);
  if (after.level !== before.level) throw new Error(`the level was raised although ${older.name} cannot read it`);
  return said.trim();
};

/** Raises the format level to the newest while a random node is killed. Returns the new level. */
export const raiseAndKill = async (cluster, restarts) => {
  const [first] = cluster.nodes;
  await until("the next level is possible", async () => {
    const said = await levelAt(first);
    return said.next !== null && said.waits_for.length === 0 && said;
  });
  const victim = cluster.nodes[restarts.chance.below(cluster.nodes.length)];
  const killed = restarts.killAndStart(victim, restarts.chance.below(400));
  let last;
  const isRaised = async () => {
    const levels = await Promise.all(cluster.nodes.map((node) => levelAt(node).catch(() => null)));
    if (levels.every((said) => said?.next === null)) return true;
    // The killed node may have been the one that was asked, or the one that the raise waits for.
    if (!levels.some((said) => said?.next === null)) last = await raise(cluster.nodes.find((node) => node !== victim));
    return false;
  };
  await Promise.all([killed, until(() => `the newest level begins at all nodes: ${last?.said}`, isRaised, 60, 100)]);
  return (await levelAt(first)).level;
};

/** Hashes of all files of a stopped node, but for `lock`. */
const hashesOf = async (folder) => {
  const hashes = new Map();
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath ?? entry.path, entry.name);
    const name = relative(folder, path);
    if (!entry.isFile() || name === "lock") continue;
    const hash = createHash("sha256");
    for await (const part of createReadStream(path)) hash.update(part);
    hashes.set(name, hash.digest("hex"));
  }
  return hashes;
};

/** `older` must refuse the data of `node`, and leave it as it is. Returns its last words. */
export const mustNotStart = async (node, older) => {
  const program = node.program;
  await node.stop();
  const before = await hashesOf(node.data);
  node.program = older;
  node.launch();
  const hasEnded = await eventually(() => !isRunning(node.child), 20);
  const code = node.child.exitCode;
  await killNow(node.child);
  const said = node.log.trim().split("\n").at(-1);
  const after = await hashesOf(node.data);
  node.program = program;
  if (!hasEnded || code === 0) throw new Error(`the older program starts with data of the new level: ${said}`);
  const names = new Set([...before.keys(), ...after.keys()]);
  const changed = [...names].filter((name) => before.get(name) !== after.get(name));
  if (changed.length > 0) throw new Error(`the older program refused to start (${said}), but has changed ${changed}`);
  await node.start();
  return said;
};
