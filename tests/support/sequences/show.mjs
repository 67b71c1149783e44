// Uploads a show whose shot names repeat, in random order by CLI, API and watch folder, and checks that no shot has
// the frames, audio or comments of another.

import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { uploadRequest } from "../api.mjs";
import { seeded } from "../chance.mjs";
import { writeInFolder } from "../files.mjs";
import { run } from "../process.mjs";
import { until } from "../wait.mjs";
import { exrFrame, frameName, framePath } from "./frames.mjs";
import { fetchBytes } from "./playback.mjs";
import { makeWav } from "./review-file.mjs";

const FRAME = 1001;
const ROUTES = ["watch", "cli", "api"];
const LIMIT_SECONDS = 120;

const rootOf = (cluster, route) => join(realpathSync(cluster.folder), route === "watch" ? "watched" : "shows");

/** Adds the watch folder to a cluster that hasn't been formed yet. */
export function watchShows(cluster) {
  const path = rootOf(cluster, "watch");
  mkdirSync(path);
  cluster.settings += `\n[[watch]]\nnode = "${cluster.nodes[0].name}"\npath = "${path}"\nsequences = true`;
  cluster.settings += '\nstable = "1s"\nrescan = "1s"';
}

/** Uploads a file with tus, and returns the ID of its video. */
async function tus(cluster, filename, bytes, sequence) {
  const request = uploadRequest(filename, bytes.length, bytes);
  if (sequence) request.headers["upload-metadata"] += `,sequence ${Buffer.from(sequence).toString("base64")}`;
  const response = await fetch(`${cluster.entry.url}/api/v1/uploads`, request);
  assert.equal(response.status, 201, await response.text());
  return response.headers.get("reelmesh-video-id");
}

async function send(cluster, { route, folder, name, frame, wav }) {
  const pattern = `${name}.####.exr`;
  writeInFolder(framePath(folder, name, FRAME), frame);
  if (wav) copyFileSync(wav, join(folder, `${name}.wav`));
  if (route === "cli") await cluster.cli("upload", join(folder, pattern));
  if (route !== "api") return;
  const { video } = await cluster.post("sequences", { pattern, folder });
  await run("tar", ["-cf", "frames.tar", frameName(name, FRAME)], { cwd: folder });
  await tus(cluster, "frames.tar", readFileSync(join(folder, "frames.tar")), video);
  if (!wav) return;
  const audio = await tus(cluster, `${name}.wav`, readFileSync(wav));
  await cluster.post(`videos/${audio}/source-folders`, { folder });
}

/** One sequence for each version and layer. One of a shot's sequences has its WAV file beside it. */
async function generate(cluster, seed, chance, { shots, layers }) {
  const sequences = [];
  for (const [episode, route] of ROUTES.entries()) {
    for (const name of shots) {
      const shot = `show${seed}/ep0${episode + 1}/${name}`;
      const audio = join(cluster.folder, `${seed}-${sequences.length}.wav`);
      await makeWav(audio, sequences.length * 10 + seed, 1);
      const folders = ["v001", "v002"].flatMap((version) => layers.map((layer) => join(shot, version, layer)));
      const withWav = chance.below(folders.length);
      for (const [index, path] of folders.entries()) {
        const frame = exrFrame(seed, sequences.length);
        const folder = join(rootOf(cluster, route), path);
        sequences.push({ shot, route, folder, name, frame, audio, wav: index === withWav && audio });
      }
    }
  }
  return sequences;
}

/** Checks a sequence, and returns whether it has its audio yet. */
async function check(cluster, { id, shot, folder, frame, audio }) {
  const download = (path) => fetchBytes(`${cluster.entry.url}/api/v1/videos/${path}`);
  assert.ok(frame.equals(await download(`${id}/frames/${FRAME}`)), `${folder} has other frames`);
  for (const { text } of (await cluster.api(`videos/${id}/markers`)).items) assert.equal(text, shot);
  const used = (await cluster.api(`synced-sound?video=${id}`)).items.find((pair) => pair.is_used);
  if (!used) return false;
  assert.ok(readFileSync(audio).equals(await download(`${used.recording.id}/original`)), `${folder} has other audio`);
  return true;
}

export async function checkShow(cluster, seed, size) {
  const chance = seeded(seed);
  const rest = await generate(cluster, seed, chance, size);
  const sent = [];
  while (rest.length > 0) {
    const [sequence] = rest.splice(chance.below(rest.length), 1);
    await send(cluster, sequence);
    const search = `videos?q=${encodeURIComponent(sequence.folder)}`;
    // The WAV file from that folder matches too.
    const find = async () => (await cluster.api(search)).items.find((item) => item.sequence);
    const { id } = await until(sequence.folder, find, LIMIT_SECONDS);
    await cluster.waitUntilReady(id);
    await cluster.post(`videos/${id}/markers`, { in_frame_number: FRAME, text: sequence.shot, author: "Ana" });
    sent.push({ ...sequence, id });
    for (const each of sent) await check(cluster, each);
  }
  for (const each of sent) {
    await until(`${each.folder} has its audio`, () => check(cluster, each), LIMIT_SECONDS);
    assert.equal((await cluster.api(`videos/${each.id}`)).versions, 2);
  }
}
