// Kills the node (SIGKILL) at random moments during uploads and renders, and checks that nothing is lost.
//
//   node tests/system/long/cluster/kill.mjs PROGRAM [--kills 50] [--seed 1] [--seconds 4] [--file FILE]...
//
// In the end every upload must be a ready video, every original must equal its source, and no playlist may
// refer to an object that is missing or has another size.
//
// @build release
// @required
// @short --kills 10 --seconds 1
// @seconds 40
// @covers coordinator/src/raft/storage crates/durable/src node/ingest/src/upload node/storage/src/blob
// @covers node/render/src/runner node/render/src/outbox.rs node/publish/src node/src/app/start

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { seeded } from "../../../support/chance.mjs";
import { freeBox, makeReel, sha256 } from "../../../support/files.mjs";
import { TestNode } from "../../../support/node.mjs";
import { start } from "../../../support/process.mjs";
import { pause } from "../../../support/wait.mjs";

const usage = "kill.mjs PROGRAM [--kills N] [--seed N] [--seconds N] [--file FILE]...";
const [{ kills, seed, seconds, file: given }, program] = readArguments(usage, { kills: 50, seed: 1, seconds: 4, file: [] });

// The times of the kills depend on the seed.
const { random, between } = seeded(seed);
const node = await TestNode.create(program, "kill-test", { settings: '[limits]\ndisk_reserve = "64MiB"' });
const { url, folder: work } = node;

let failures = 0;
const complain = (text) => {
  failures += 1;
  console.error(`FAILED: ${text}`);
};

// One client for each file; it may be killed, and is restarted until it succeeds.
const clients = new Map();
const startClient = (file) => {
  const client = start(program, ["upload", "--json", "--server", url, file]);
  clients.set(file, client);
  client.on("exit", (code) => {
    if (clients.get(file) === client) clients.set(file, code === 0 ? "done" : null);
  });
};
const tendClients = () => {
  for (const [file, client] of clients) if (client === null) startClient(file);
};

const reel = given.length === 0 && (await readFile(await makeReel(program, join(work, "reel.mp4"), seconds)));

/** Creates a unique clip, large enough that some kills happen during its upload. */
const makeClip = async (number) => {
  const file = join(work, `reel-${number}.mp4`);
  const content = Buffer.alloc(between(20, 60) << 20);
  for (let at = 0; at < content.length; at += 4) content.writeUInt32LE((random() * 2 ** 32) >>> 0, at);
  await writeFile(file, Buffer.concat([reel, freeBox(content)]));
  return file;
};

try {
  const files = given.length > 0 ? given : await Promise.all([1, 2, 3].map(makeClip));
  console.log(`${files.length} files, ${kills} kills, seed ${seed}`);
  for (let round = 0; round < kills; round += 1) {
    await node.start();
    const begin = Math.floor((round * files.length) / Math.max(1, Math.floor(kills / 2)));
    const file = files[begin];
    if (file && !clients.has(file)) clients.set(file, null);
    tendClients();
    await pause(between(20, 2500));
    if (random() < 0.25 || round === 0) {
      for (const client of clients.values()) client?.kill?.("SIGKILL");
    }
    await node.kill();
    if ((round + 1) % 10 === 0) console.log(`  ${round + 1} kills`);
  }

  await node.start();
  for (const file of files) if (!clients.has(file)) clients.set(file, null);
  const deadline = Date.now() + 600_000;
  let videos = [];
  for (;;) {
    tendClients();
    videos = (await fetchJson(`${url}/api/v1/videos?limit=200`)).items;
    const uploaded = [...clients.values()].every((client) => client === "done");
    const settled = videos.every((video) => ["ready", "failed"].includes(video.status));
    if (uploaded && settled) break;
    if (Date.now() > deadline) {
      complain(`not done after ten minutes: ${JSON.stringify(videos.map((v) => [v.filename, v.status]))}`);
      break;
    }
    await pause(300);
  }

  let objects = 0;
  for (const file of files) {
    const name = file.split("/").pop();
    const source = await readFile(file);
    const video = videos.find((video) => video.filename === name && video.status === "ready");
    if (!video) {
      complain(`${name} did not become ready: ${JSON.stringify(videos.find((v) => v.filename === name)?.error)}`);
      continue;
    }
    const original = await fetch(`${url}/api/v1/videos/${video.id}/original`);
    if (sha256(Buffer.from(await original.arrayBuffer())) !== sha256(source)) {
      complain(`${name}: the original differs from its source`);
    }
    // Follow every playlist; all files in it must be available.
    const queue = [new URL(video.hls_url, url).href];
    const seen = new Set();
    while (queue.length > 0) {
      const object = queue.pop();
      if (seen.has(object)) continue;
      seen.add(object);
      const answer = await fetch(object);
      const body = Buffer.from(await answer.arrayBuffer());
      objects += 1;
      if (!answer.ok) {
        complain(`${object} answers ${answer.status}`);
      } else if (body.length === 0 || body.length !== Number(answer.headers.get("content-length") ?? body.length)) {
        complain(`${object} has ${body.length} bytes`);
      } else if (object.endsWith(".m3u8")) {
        const text = body.toString();
        const uris = [...text.matchAll(/URI="([^"]+)"/g)].map((match) => match[1]);
        const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
        for (const uri of [...uris, ...lines]) queue.push(new URL(uri, object).href);
        if (lines.length > 0 && !lines[0].endsWith(".m3u8") && !text.includes("#EXT-X-ENDLIST")) {
          complain(`${object} has no end`);
        }
      } else {
        // If the name of an object contains its hash, only its size is checked here.
      }
    }
  }
  console.log(`${objects} objects looked at, ${videos.length} videos`);
  const code = await node.stop();
  if (code !== 0) complain(`the node ends with ${code} when asked to stop:\n${node.log}`);
} catch (error) {
  complain(error.stack);
  console.error(node.log);
} finally {
  for (const client of clients.values()) client?.kill?.("SIGKILL");
  await node.remove();
}
console.log(`kill-test: ${kills} kills, ${failures} failed`);
process.exit(failures === 0 ? 0 : 1);
