// Renders a string-out of clips in mixed formats on two nodes, and checks every frame and click with ffmpeg.
// Then checks that guests of a string-out and of a restricted subclip get nothing else from the sources.
// The last string-out has only a still and audio files, and items with their own audio channels.
//
//   node tests/system/stringouts.mjs PROGRAM [--clips 26]
//
// @setup test
// @seconds 40
// @args --clips 13

import assert from "node:assert/strict";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../support/arguments.mjs";
import { TestCluster } from "../support/node.mjs";
import { choosePassword } from "../support/people.mjs";
import { checkLink, checkRefused, checkSourceRefused } from "../support/stringouts/guest.mjs";
import { makeSources, SOURCE_FRAMES, STILL_AND_AUDIO, TITLE, Timeline } from "../support/stringouts/media.mjs";
import { until } from "../support/wait.mjs";

const [{ clips }, program] = readArguments("stringouts.mjs PROGRAM [--clips N]", { clips: 26 });
const FORMAT = { size: { width: 128, height: 72 }, frame_rate: { num: 30000, den: 1001 } };

const cluster = await TestCluster.create(program, ["a", "b"], '[limits]\ndisk_reserve = "64MiB"');
cluster.node("b").role = "learner";
await cluster.form();
const [{ url }] = cluster.nodes;
const sources = await makeSources(cluster.folder);
for (const node of cluster.nodes) await node.encoders();
await cluster.run("upload", "--server", url, ...sources.map(({ path }) => path));
const invitation = await cluster.run("users", "add", "ana", "--admin", "--server", url);
const token = await choosePassword(invitation, "correct horse battery");

/** @type {(method: string, path: string, body?: object) => Promise<Response>} */
const request = async (method, path, body) => {
  const headers = { authorization: `Bearer ${token}`, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(`${url}/api/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  if (!response.ok) assert.fail(`${method} ${path}: ${await response.text()}`);
  return response;
};
/** @type {(path: string) => Promise<any>} */
const get = async (path) => (await request("GET", path)).json();
/** @type {(path: string, body?: object) => Promise<any>} */
const post = async (path, body) => (await request("POST", path, body)).json();
/** @type {(path: string) => Promise<void>} */
const ready = async (path) => {
  const isReady = async () => {
    const { status, error } = await get(path);
    assert.equal(error, null);
    return status === "ready";
  };
  await until(`${path} is ready`, isReady, 180, 250);
};
/** @type {(path: string) => Promise<string>} */
const download = async (path) => {
  const file = join(cluster.folder, "download.mp4");
  writeFileSync(file, Buffer.from(await (await request("GET", path)).arrayBuffer()));
  return file;
};
/** @type {(items: import("../support/stringouts/media.mjs").Item[]) => Promise<any>} */
const create = (items) =>
  post("stringouts", {
    name: "Selects",
    ...FORMAT,
    items: items.map(({ source, from, to, audioTrack }) => ({
      video: source.id,
      audio_track: audioTrack,
      ...(!source.isStill && { in_frame: from, out_frame: to }),
    })),
  });

/** Sets the IDs of uploaded files, and waits until they play. */
const identify = async (/** @type {import("../support/stringouts/media.mjs").Source[]} */ files) => {
  const { items } = await get("videos");
  for (const file of files) {
    file.id = items.find(({ filename }) => file.path.endsWith(`/${filename}`)).id;
    await ready(`videos/${file.id}`);
  }
};

await identify(sources);
const items = Array.from({ length: clips }, (_, index) => {
  const length = 1 + ((index * 5) % 13);
  const from = (index * 37) % (SOURCE_FRAMES - length + 1);
  return { source: sources[index % sources.length], from, to: from + length };
});
const stringout = await create(items);
const path = `stringouts/${stringout.id}`;

/** Renders the string-out, checks its MP4 against `items`, and returns the jobs that this took. */
const renderAndCheck = async (/** @type {string} */ what) => {
  const jobs = async () => (await get("jobs?limit=200")).items;
  const before = new Set((await jobs()).map(({ id }) => id));
  const began = performance.now();
  await post(`${path}/render`);
  await ready(path);
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  const [timeline, file] = [new Timeline(FORMAT, items), await download(`${path}/download`)];
  await timeline.checkFrames(file);
  await timeline.checkTimes(file);
  const errors = await timeline.checkAudio(file);
  const [last, worst] = [errors.at(-1), Math.max(...errors)].map((ms) => ms.toFixed(3));
  console.log(`${what}: rendered in ${seconds} s; all ${timeline.frames.length} frames are correct`);
  console.log(`  the last click is off by ${last} ms, the worst of ${errors.length} by ${worst} ms`);
  return (await jobs()).filter(({ id }) => !before.has(id));
};

const jobs = await renderAndCheck(`${clips} clips`);
assert.deepEqual(new Set(jobs.map(({ node }) => node)), new Set(["a", "b"]));

await post(`${path}/items/move`, { items: stringout.items.map(({ id }) => id).reverse() });
items.reverse();
assert.equal((await renderAndCheck("reordered")).length, 1, "only the audio is encoded again");

const saved = await post(`${path}/video`);
await ready(`videos/${saved.id}`);
assert.equal((await get(`videos/${saved.id}`)).look.look, "off", "the project's LUT isn't applied twice");
await new Timeline(FORMAT, items).checkFrames(await download(`videos/${saved.id}/mp4`));

// A piece whose audio has disappeared from the origin is rendered again.
const origin = join(cluster.folder, "origin");
const files = readdirSync(origin, { recursive: true });
rmSync(
  join(
    origin,
    files.find((name) => name.includes(sources[1].id) && name.endsWith(".pcm")),
  ),
);
await request("DELETE", `videos/${sources[4].id}`);
for (const item of items) item.isGap = item.source === sources[4];
await renderAndCheck("with a source in the trash");

const secrets = [TITLE, ...sources.flatMap(({ id }) => [id, id.replaceAll("-", "")])];
/** @type {(content: object) => Promise<string>} */
const share = async (content) => {
  const link = await post("shares", {
    items: [],
    download: ["original", "proxy", "subclip"],
    download_mp4: true,
    ...content,
  });
  return `${url}${new URL(link.url, url).pathname}`;
};
const source = await get(`videos/${sources[1].id}`);
const shared = [1, 2, 3].map((index) => ({ source: sources[index], from: 41, to: 53 }));
const selects = await create(shared);
const link = await share({ stringouts: [selects.id] });
const urls = await checkLink(link, new Timeline(FORMAT, shared), secrets, cluster.folder);
await checkSourceRefused(link, source);
await post(`stringouts/${selects.id}/items/remove`, { items: [selects.items[0].id] });
for (const old of urls) await checkRefused(old);
await checkLink(link, new Timeline(FORMAT, shared.slice(1)), secrets, cluster.folder);
for (const old of urls) await checkRefused(old);

// The file of an instant subclip has hidden frames before the in point.
const clip = await post(`videos/${source.id}/clips`, { in_frame: 41, out_frame: 53, mode: "instant" });
await post(`clips/${clip.id}/render`);
await ready(`clips/${clip.id}`);
const clipLink = await share({ items: [{ clip: clip.id }], restrict_subclips: true });
await checkLink(clipLink, new Timeline(sources[1], [shared[0]]), secrets, cluster.folder);
await checkSourceRefused(clipLink, source);
console.log(`guests get only the shared frames and audio; ${urls.length} outdated URLs are refused`);

// The audio files are uploaded last, so that they can't be synced to a video that is still to be checked.
const [still, voice, rightOnly] = await makeSources(cluster.folder, STILL_AND_AUDIO);
await cluster.run("upload", "--server", url, "--api-token", token, still.path, voice.path, rightOnly.path);
await identify([still, voice, rightOnly]);
const held = [
  { source: still, from: 0, to: 15 },
  { source: voice, from: 41, to: 53 },
  // The same frames have clicks or silence, depending on the channel.
  { source: rightOnly, from: 41, to: 53, audioTrack: "1:2" },
  { source: { ...rightOnly, hasAudio: false }, from: 41, to: 53, audioTrack: "1:1" },
  { source: still, from: 0, to: 150 },
];
const titles = await create(held);
await cluster.run("stringouts", "trim", titles.id, "1", "--duration", "0.5s", "--server", url, "--api-token", token);
const titlesLink = await share({ stringouts: [titles.id] });
await checkLink(titlesLink, new Timeline(FORMAT, held), [TITLE, still.id, voice.id], cluster.folder);
console.log("stills are held, and an audio file plays over black");
await cluster.remove();
