// Uploads, renders, watches and deletes short films for an hour, and looks whether the memory of the node levels off.
//
//     node tests/system/long/cluster/memory.mjs PROGRAM [--minutes 60] [--at-once 3] [--growth 6]
//
// @setup test
// @build release
// @required
// @short --minutes 1 --growth 15
// @alone
// @seconds 70
// @covers node/src/main.rs node/base/src/runtime.rs node/storage/src/edge node/render/src/runner
// @covers coordinator/src/raft/storage

import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson, uploadRequest } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { measuresTimes, TestNode } from "../../../support/node.mjs";
import { run } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const usage = "memory.mjs PROGRAM [--minutes 60] [--at-once 3] [--growth 6]";
const [options, program] = readArguments(usage, { minutes: 60, "at-once": 3, growth: 6 });
/** Most growth from the third quarter to the last one, in percent: the Raft log is in memory until the next snapshot. */
const GROWTH_MAX = options.growth;

// A cache that is still being filled would look like a leak.
const node = await TestNode.create(program, "memory", { settings: '[delivery]\ncache_memory = "16MiB"\n' });
await node.start();
await node.encoders();
const api = `${node.url}/api/v1`;

const path = join(node.folder, "film.mp4");
const picture = ["-f", "lavfi", "-i", "testsrc2=s=320x180:r=25:d=2"];
const sound = ["-f", "lavfi", "-i", "sine=d=2"];
await run("ffmpeg", ["-v", "error", ...picture, ...sound, "-c:v", "libx264", "-c:a", "aac", path]);
const film = readFileSync(path);

/** The film with a box of random bytes that players skip, so that the cluster does not know it yet. */
const another = () => {
  const box = Buffer.concat([Buffer.from([0, 0, 0, 24]), Buffer.from("free"), randomBytes(16)]);
  return Buffer.concat([film, box]);
};

let films = 0;
const isOver = { now: false };

async function work() {
  while (!isOver.now) {
    const bytes = another();
    const sent = await fetch(`${api}/uploads`, uploadRequest(`film-${films}.mp4`, bytes.length, bytes));
    const id = sent.headers.get("reelmesh-video-id");
    const ready = async () => {
      const video = await fetchJson(`${api}/videos/${id}`);
      if (video.status === "failed") throw new Error(JSON.stringify(video.error));
      return video.status === "ready" && video;
    };
    const video = await until("a film is ready", ready, 120, 100);
    await watch(new URL(video.hls_url, node.url));
    await fetch(`${api}/videos/${id}`, { method: "DELETE" });
    await fetch(`${api}/trash/${id}`, { method: "DELETE" });
    films += 1;
  }
}

/** Loads a playlist and all that it names. */
async function watch(url) {
  const answer = await fetch(url);
  if (!answer.ok) throw new Error(`${url}: ${answer.status}`);
  if (!url.pathname.endsWith(".m3u8")) return void (await answer.arrayBuffer());
  const lines = (await answer.text()).split("\n").filter((line) => line && !line.startsWith("#"));
  for (const line of lines) await watch(new URL(line, url));
}

/** Resident memory of the node in MiB. */
const memory = () => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${node.child.pid}/status`, "utf8"))[1]) / 1024;
const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;

const working = Promise.all(Array.from({ length: options["at-once"] }, work));
working.catch((error) => {
  console.error(error);
  process.exit(1);
});
const seen = [];
for (let minute = 1; minute <= options.minutes; minute += 1) {
  const begun = films;
  const within = [];
  for (let second = 0; second < 60; second += 5) {
    await pause(5000);
    within.push(memory());
  }
  seen.push(...within);
  console.log(`minute ${minute}: ${mean(within).toFixed(1)} MiB, ${films} films, ${films - begun} in this minute`);
}
isOver.now = true;
await working;
const quarter = Math.ceil(seen.length / 4);
const [before, last] = [seen.slice(-2 * quarter, -quarter), seen.slice(-quarter)].map(mean);
const growth = (last / before - 1) * 100;
console.log(`${films} films; the last quarter needed ${growth.toFixed(1)} % more memory than the one before`);
await node.stop();
// A debug build has another allocator.
process.exit(measuresTimes && growth > GROWTH_MAX ? 1 : 0);
