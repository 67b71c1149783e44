// Uploads the card from footage.mjs, and checks its videos frame by frame and its download byte by byte.

import assert from "node:assert/strict";
import { readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { assertExactFrames, assertFrames, FRAME_RATE } from "../farm/frames.mjs";
import { jsonLines } from "../process.mjs";
import { untilPasses } from "../wait.mjs";
import * as footage from "./footage.mjs";

const { AVCHD, GOPRO, PHOTO, GIF, DOLBY_VISION, RECORDINGS, SPANNED_SECONDS, SPLIT_FRAME } = footage;

const namesOf = ({ paths }) => paths.map((path) => basename(path));

/** Waits until the card has one finished video per recording. Returns the videos by recording. */
const waitForVideos = (cluster, card) =>
  untilPasses(async () => {
    const { items } = await cluster.api(`videos?card=${card}`);
    const files = ({ filename, parts }) => [filename, ...parts.map((part) => part.filename)];
    assert.deepEqual(items.map(files).sort(), RECORDINGS.map(namesOf).sort());
    for (const { id, filename, status, error, joining } of items) {
      assert.deepEqual([filename, status, error, joining], [filename, "ready", null, false]);
      // A first file can be ready by itself while the joined video is being rendered.
      const unfinished = (await cluster.jobs(id)).filter(({ state }) => ["waiting", "running"].includes(state));
      assert.deepEqual(unfinished, []);
    }
    const find = (recording) => items.find(({ filename }) => filename === namesOf(recording)[0]);
    const videos = RECORDINGS.map(async (recording) => [recording, await cluster.api(`videos/${find(recording).id}`)]);
    return new Map(await Promise.all(videos));
  }, 120);

async function checkSpanned(cluster, video, { number }) {
  const frames = SPANNED_SECONDS * FRAME_RATE;
  assert.deepEqual([video.duration_frames, video.warnings], [frames, []]);
  assert.equal((await cluster.api(`videos/${video.parts[0].id}`)).part_of, video.id);
  await assertExactFrames(cluster.entry.url, video, number, SPANNED_SECONDS);

  const proxy = join(cluster.folder, `proxy-${number}.mov`);
  await cluster.cli("proxies", "create", video.id, "-o", proxy);
  await assertFrames(proxy, number, 0, frames);

  // Neither end is a keyframe.
  const [first, end] = [SPLIT_FRAME - 37, SPLIT_FRAME + 41];
  const subclip = join(cluster.folder, `subclip-${number}.mov`);
  await cluster.cli("subclips", "create", video.id, "--in", `${first}`, "--out", `${end}`, "-o", subclip);
  await assertFrames(subclip, number, first, end);
}

async function checkImages(baseUrl, photo, gif) {
  const fields = (video) => [video.container, video.is_still, video.duration_frames, video.width, video.height];
  assert.deepEqual(fields(photo), ["jpeg", true, 1, 320, 180]);
  assert.deepEqual(fields(gif), ["gif", false, FRAME_RATE, 320, 180]);
  assert.deepEqual([photo.warnings, gif.warnings], [[], []]);
  const largePoster = ({ thumbnails }) => thumbnails.find(({ size }) => size === "4096w");
  assert.equal(largePoster(gif), undefined);
  await assertFrames(new URL(largePoster(photo).url, baseUrl).href, PHOTO.number, 0, 1);
  await assertFrames(new URL(gif.hls_url, baseUrl).href, GIF.number, 0, FRAME_RATE);
}

/** The cluster's entry node must have no slots, so that `renderer` has to fetch the files. */
export async function checkCard(cluster, renderer) {
  const folder = join(cluster.folder, "A001");
  await footage.writeCard(folder);
  const events = jsonLines(await cluster.cli("upload", "--json", "--wait", folder));
  const { card } = events.find(({ event }) => event === "card");
  const videos = await waitForVideos(cluster, card);

  for (const recording of [AVCHD, GOPRO]) await checkSpanned(cluster, videos.get(recording), recording);
  const sizes = [...AVCHD.paths, ...GOPRO.paths].map((path) => statSync(join(folder, path)).size);
  const fetched = await cluster.metric("reelmesh_originals_fetched_bytes_total", renderer);
  assert.ok(fetched >= sizes.reduce((sum, size) => sum + size), `${renderer.name} fetched only ${fetched} bytes`);
  console.log("ok: renditions, proxies and subclips of spanned recordings have every frame");

  await checkImages(cluster.entry.url, videos.get(PHOTO), videos.get(GIF));
  console.log("ok: a photo and a GIF are videos");

  const warned = videos.get(DOLBY_VISION);
  assert.deepEqual(warned.warnings, ["Dolby Vision metadata is not applied. The base layer is shown."]);
  assert.ok(warned.remarks.includes(warned.warnings[0]), "released clients get the warning as a remark");
  await assertExactFrames(cluster.entry.url, warned, DOLBY_VISION.number, 1);
  console.log("ok: a Dolby Vision video plays with a warning");

  const download = join(cluster.folder, "download");
  await cluster.cli("cards", "download", card, "-o", download);
  for (const path of footage.CARD_FILES)
    assert.ok(readFileSync(join(download, path)).equals(readFileSync(join(folder, path))), `${path} is unchanged`);
  console.log("ok: the card downloads unchanged");
}
