// Tests a node whose only CPU is used by another program: the video must say why it is slow, and finish without a
// failed attempt.
//
// @setup test
// @required
// @alone
// @seconds 120
// @covers node/render/src/cpu_policy.rs node/render/src/process crates/worker/src/base/cpu_wait.rs
// @covers node/api/src/render/stalled.rs

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { makeFilm } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [, program] = readArguments("starved.mjs PROGRAM");
const [, cpu] = readFileSync("/proc/self/status", "utf8").match(/Cpus_allowed_list:\s*(\d+)/);
// The loop is in the node's session, because the kernel can share the CPU fairly between sessions. It ends with the node.
const busy = 'while [ -d /proc/$$ ]; do :; done & exec "$@"';
const node = await TestNode.create(program, "starved", {
  settings: '[render]\nstall_timeout = "5s"\nmax_attempts = 1\nkeep_top = "never"\n[limits]\ndisk_reserve = "64MiB"',
  through: ["taskset", "--cpu-list", cpu, "sh", "-c", busy, "sh"],
  env: { REELMESH_TEST_SHARED_MACHINE: "0" },
});
const file = join(node.folder, "a.mp4");
await makeFilm(file, "testsrc2=s=1280x720:r=25:d=30", 50);
await node.start();
await run(program, ["upload", "--server", node.url, file]);

const reasons = new Set();
const isReady = async () => {
  const [video] = (await fetchJson(`${node.url}/api/v1/videos`)).items;
  assert.notEqual(video.status, "failed", JSON.stringify(video.error));
  for (const reason of video.waiting_because) reasons.add(reason);
  return video.status === "ready";
};
await until("the video is ready", isReady, 600, 1000);
assert(reasons.has("Rendering is slow, because other programs are using the CPU of starved."), [...reasons].join());
await node.stop();
