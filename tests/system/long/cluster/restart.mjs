// Replaces the program of three running nodes on disk, as a package does, while a client writes and another plays. The
// cluster must restart its nodes one after another by itself, and stop when one does not come back.
//
//     node tests/system/long/cluster/restart.mjs PROGRAM CLIP
//
// @setup clip
// @build release
// @args "${CLIP:-target/clip.mp4}"
// @required
// @seconds 110
// @covers node/src/app/binary_upgrade.rs node/cluster/src/rolling_upgrade.rs coordinator/src/raft/restart.rs

import assert from "node:assert/strict";
import { chmodSync, copyFileSync, renameSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestCluster } from "../../../support/node.mjs";
import { run, temporaryFolder } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const [, ...paths] = readArguments("restart.mjs PROGRAM CLIP");
const [program, clip] = paths.map((path) => resolve(path));
const NAMES = ["north-1", "north-2", "south-1"];
const began = Date.now();
const say = (text) => console.log(`restart: ${Math.round((Date.now() - began) / 1000)} s: ${text}`);

// The package manager's way: the new file replaces the name, and running processes keep the old one.
const installed = join(temporaryFolder("installed"), "reelmesh");
const install = (write) => {
  write(`${installed}.new`);
  chmodSync(`${installed}.new`, 0o755);
  renameSync(`${installed}.new`, installed);
};
install((path) => copyFileSync(program, path));

const settings = `[limits]\ndisk_reserve = "64MiB"\n[render]\nladder = [{ height = 180, video_kbps = 200 }]`;
const cluster = await TestCluster.start(installed, NAMES, settings);
const urls = cluster.nodes.map(({ url }) => url);
await run(installed, ["upload", "--wait", "--server", urls[0], clip]);
const { items } = await fetchJson(`${urls[0]}/api/v1/videos`);
const [{ id: video, hls_url: playlist }] = items;

/** Repeats `work` at any node until `stop`, and returns the longest time without success. */
async function continuously(work, stop) {
  let [longest, last, done] = [0, Date.now(), 0];
  for (let turn = 0; !stop.aborted; turn += 1) {
    const isDone = await work(urls[turn % urls.length], done + 1).catch(() => false);
    if (isDone) {
      longest = Math.max(longest, Date.now() - last);
      last = Date.now();
      done += 1;
    }
    await pause(10);
  }
  return { longest, done };
}

const stop = new AbortController();
const writing = continuously(async (url, number) => {
  const answer = await fetch(`${url}/api/v1/videos/${video}`, {
    method: "PATCH",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ filename: `${number}.mp4` }),
    signal: AbortSignal.timeout(3000),
  });
  return answer.ok;
}, stop.signal);
const playing = continuously(async (url) => (await fetch(url + playlist)).ok, stop.signal);

/** Names of the nodes that still run a file that was replaced. */
const outdated = async () => {
  const programs = cluster.nodes.map(async ({ name, child }) => {
    const { stdout } = await run("readlink", [`/proc/${child.pid}/exe`]);
    return stdout.includes("(deleted)") ? [name] : [];
  });
  return (await Promise.all(programs)).flat();
};

install((path) => copyFileSync(program, path));
say("the program was replaced");
let left = await outdated();
assert.deepEqual(left, NAMES);
while (left.length > 0) {
  const before = left;
  await until(`one of ${before} has the new program`, async () => (left = await outdated()).length < before.length, 120);
  assert.equal(left.length, before.length - 1, "one node at a time");
  const [node] = before.filter((name) => !left.includes(name));
  await cluster.node(node).ready();
  say(`${node} has restarted`);
}
stop.abort();
const [written, played] = [await writing, await playing];
say(`${written.done} changes, longest wait ${written.longest} ms; ${played.done} playlists, longest wait ${played.longest} ms`);
const { filename } = await fetchJson(`${urls[0]}/api/v1/videos/${video}`);
assert.ok(Number.parseInt(filename, 10) >= written.done, `${filename} after ${written.done} changes`);

// It says its version, but does not serve.
install((path) => writeFileSync(path, "#!/bin/sh\ncase $1 in --version) echo reelmesh 9.9.9 ;; *) exit 1 ;; esac\n"));
say("the program was replaced by one that does not start");
await until("a node has ended", () => cluster.nodes.some(({ child }) => child.exitCode !== null), 120);
await pause(40_000);
const ended = cluster.nodes.filter(({ child }) => child.exitCode !== null);
assert.equal(ended.length, 1, "the others go on with the old program");
say(`${ended[0].name} did not come back, and the others were left alone`);
await cluster.remove();
