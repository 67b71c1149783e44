// Plays videos whose background render can't start, and lazy videos, through a node that doesn't render.
//
// @setup test
// @seconds 80
// @covers node/api/src/playback/on_demand crates/catalog/src/render/on_demand node/storage/src/playlists
// @covers node/storage/src/edge crates/media/src/hls docs/cdn/nginx.conf

import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { get } from "node:http";
import { dirname, join } from "node:path";
import { parse } from "../../../../scripts/hls/m3u8.mjs";
import { fetchJson, isOk } from "../../../support/api.mjs";
import { occupySlots, PATIENT } from "../../../support/farm/busy.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import { assertExactFrames, FRAME_RATE, makeNumberedVideo } from "../../../support/farm/frames.mjs";
import { assertPlaysAt, assertVideoSegment, download, SWEEP } from "../../../support/farm/segments.mjs";
import { readPlaylist, renditionsOf, segmentAt, segmentsOf } from "../../../support/playlists.mjs";
import { freePort, run, step } from "../../../support/process.mjs";
import { nginxCacheConfig, startNginx } from "../../../support/proxy.mjs";
import { pause, until } from "../../../support/wait.mjs";

const SECONDS = 120;
const LAZY_SECONDS = 36;
/** The limit on a viewer's unfinished renders. */
const RENDERS_PER_VIEWER = 16;
const H264 = "-c:v libx264 -preset superfast -g 50 -sc_threshold 0";
/** The MP4 file becomes the top rendition without re-encoding. */
const SOURCES = {
  "progressive.mp4": `${H264} -c:a aac`,
  "long-gop.mxf": "-c:v mpeg2video -q:v 2 -g 12 -bf 2 -c:a pcm_s16le",
  "broadcast.ts": `${H264} -c:a aac`,
  "interlaced.mov": `${H264} -vf setfield=tff -flags +ildct+ilme -c:a pcm_s16le`,
};

const settings = `[limits]
disk_reserve = "16MiB"
[render]
ladder = [{ height = 180, video_kbps = 300 }, { height = 108, video_kbps = 150 }]
hardware = "never"
lazy = "never"
${PATIENT}`;
const cluster = await FarmCluster.create(process.argv[2], ["edge", "renderer"], settings);
const [edge, renderer] = cluster.nodes;
edge.section = "slots = 0";
renderer.section = 'slots = 1\nrole = "learner"';
renderer.env = { REELMESH_PAUSE_DIR: join(cluster.folder, "pauses") };
mkdirSync(renderer.env.REELMESH_PAUSE_DIR);
await cluster.form();
await renderer.encoders();

const cachePort = await freePort();
const cache = `http://127.0.0.1:${cachePort}`;
const cacheFolder = join(cluster.folder, "nginx");
startNginx(cacheFolder, nginxCacheConfig(cacheFolder, cachePort, edge.http));

const show = ({ id }) => cluster.api(`videos/${id}`);
const served = async (source) => (await cluster.metric(`reelmesh_on_demand_segments_total{source="${source}"}`)) || 0;
const untilServed = (url) => until(`${url} is served`, () => isOk(url), 120, 200);
/** The segment of the largest rendition at `second`. */
const topSegment = async (playlist, second) => segmentAt((await renditionsOf(playlist)).videos.at(-1), second);

async function send(file) {
  const id = await cluster.send(file);
  const whenSeekable = async () => {
    const video = await show({ id });
    assert.equal(video.error, null);
    return video.seekable && video;
  };
  const video = await until(`${file} is seekable`, whenSeekable, 120);
  return { ...video, file, playlist: new URL(video.hls_url, edge.url) };
}

let uploads = 0;
async function upload(name, seconds) {
  uploads += 1;
  const file = join(cluster.folder, `${uploads}-${name}`);
  await makeNumberedVideo(file, uploads, seconds, { audio: SWEEP, codecs: SOURCES[name] });
  return { ...(await send(file)), number: uploads };
}

/** The paths of the files below a folder of the origin. */
function stored(...path) {
  const folder = join(cluster.folder, "origin", ...path);
  const entries = existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : [];
  return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

/** Checks that the playlists of `video` in the origin list only files that exist. Returns its video playlists. */
function checkStoredPlaylists({ hls_url: url }) {
  let videos = [];
  for (const file of stored(dirname(url)).filter((name) => name.endsWith(".m3u8"))) {
    const { variants, iframeVariants, media, segments } = parse(readFileSync(file, "utf8"));
    const entries = [...variants, ...iframeVariants, ...media, ...segments, ...segments.map(({ map }) => map)];
    for (const name of entries.map((entry) => entry?.uri ?? entry?.URI).filter(Boolean))
      assert.ok(existsSync(join(dirname(file), name)), `${file} lists ${name}, which doesn't exist`);
    if (variants.length > 0) videos = variants.map(({ uri }) => uri).sort();
  }
  return videos;
}

async function playsAnywhere(video) {
  const { videos, audio } = await renditionsOf(video.playlist);
  assert.equal(videos.length, 2);
  await untilServed(new URL(video.hls_url, renderer.url));
  for (const url of [...videos, audio]) {
    const playlist = await readPlaylist(url);
    assert.deepEqual([playlist.tags.get("EXT-X-PLAYLIST-TYPE"), playlist.ended], ["VOD", true]);
    assert.deepEqual(await readPlaylist(new URL(url.pathname, renderer.url)), playlist, "all nodes serve the same");
    const { endUs } = (await segmentsOf(url)).at(-1);
    // Audio ends with a whole AAC frame.
    assert.ok(Math.abs(endUs - SECONDS * 1e6) <= (url === audio ? 50_000 : 0), `${url} lasts ${endUs} µs`);
  }
  const before = await served("rendered");
  await assertPlaysAt(video.playlist, video.number, 101);
  await assertPlaysAt(video.playlist, video.number, SECONDS - 1);
  assert.ok((await served("rendered")) > before);
  assert.equal(await served("piece"), 0);
  assert.equal((await show(video)).status, "rendering");
}

async function playsThroughCache(video) {
  const playlist = new URL(video.hls_url, cache);
  await untilServed(playlist);
  assert.equal((await fetch(playlist)).headers.get("cache-control"), "public, max-age=1");
  await assertPlaysAt(playlist, video.number, 61);
  const { url } = await topSegment(playlist, 61);
  assert.equal((await fetch(url)).headers.get("x-cache"), "HIT");
  const beyondEnd = await fetch(new URL("part-999999.m4s", url));
  assert.equal(beyondEnd.status, 404);
  assert.match(beyondEnd.headers.get("cache-control"), /max-age=1\b/);
}

async function canBeReviewed(video) {
  const [inFrame, outFrame] = [81 * FRAME_RATE, 84 * FRAME_RATE];
  const subclip = await cluster.post(`videos/${video.id}/clips`, { in_frame: inFrame, out_frame: outFrame });
  const playlist = new URL(subclip.hls_url, edge.url);
  const offset = /TIME-OFFSET=([\d.]+)/.exec((await readPlaylist(playlist)).tags.get("EXT-X-START"))[1];
  const [rendition] = (await renditionsOf(playlist)).videos;
  const atInPoint = await segmentAt(rendition, Number(offset));
  const expected = await segmentAt((await renditionsOf(video.playlist)).videos[0], 81);
  assert.equal(atInPoint.url.href, expected.url.href);
  assert.equal(Math.round(offset * 1e6) - atInPoint.startUs, 81e6 - expected.startUs);
  await assertVideoSegment(expected, video.number);

  await cluster.post(`videos/${video.id}/markers`, { in_frame: inFrame, text: "Too dark", shared: true });
  const link = await cluster.post("shares", { title: "First cut", items: [{ video: video.id }] });
  const [shared] = (await fetchJson(new URL(`${link.url}/review`, edge.url))).videos;
  assert.deepEqual([shared.status, shared.seekable], ["rendering", true]);
  assert.deepEqual([shared.notes[0].in_frame, shared.notes[0].text], [inFrame, "Too dark"]);
  await assertPlaysAt(new URL(shared.hls_url, edge.url), video.number, 41);
}

/** Requests `url` as another viewer, and returns the status. */
const requestAsSecondViewer = (url, signal) =>
  new Promise((resolve, reject) => {
    const options = { localAddress: "127.0.0.2", agent: false, signal };
    get(url, options, (response) => resolve(response.resume().statusCode)).on("error", reject);
  });

async function floodBlocksNoOtherViewer(source) {
  const file = join(cluster.folder, "flooded.mp4");
  await run("ffmpeg", ["-v", "error", "-stream_loop", "9", "-i", source.file, "-an", "-c", "copy", file]);
  const video = await send(file);
  const { videos } = await renditionsOf(video.playlist);
  const later = (await Promise.all(videos.map(segmentsOf))).flat().filter(({ startUs }) => startUs >= SECONDS * 1e6);
  const stop = new AbortController();
  setMaxListeners(0, stop.signal);
  let [requests, refusals] = [0, 0];
  const flood = async () => {
    while (!stop.signal.aborted) {
      const status = await requestAsSecondViewer(later[requests++ % later.length].url, stop.signal);
      assert.ok(status === 200 || status === 503, `status ${status}`);
      if (status === 503) refusals += 1;
      await pause(500);
    }
  };
  const floods = Promise.allSettled(Array.from({ length: 48 }, flood));
  await until("the node refuses requests of the flooding viewer", () => refusals > 0, 120);
  const renders = (await cluster.jobs(video.id)).filter((job) => job.on_demand);
  assert.ok(renders.length <= RENDERS_PER_VIEWER, `the viewer has ${renders.length} renders`);
  for (const second of [20, 90]) await assertVideoSegment(await segmentAt(videos[0], second), source.number);
  stop.abort();
  for (const { reason } of await floods) if (reason && reason.name !== "AbortError") throw reason;
  return video;
}

async function keepsPlayingWhenReady(video) {
  const segment = await topSegment(video.playlist, 101);
  const whenReady = async () => {
    checkStoredPlaylists(video);
    return (await show(video)).status === "ready";
  };
  await until("the video is ready", whenReady, 240, 200);
  assert.deepEqual(checkStoredPlaylists(video), ["108p/media.m3u8", "180p/media.m3u8"]);
  await assertExactFrames(edge.url, await show(video), video.number, SECONDS);
  await assertVideoSegment(segment, video.number);
  assert.equal(await served("piece"), 1);
  const cached = new URL(video.hls_url, cache);
  const isFinal = async () => (await renditionsOf(cached)).audio.pathname.endsWith("/media.m3u8");
  await until("the cache serves the final multivariant playlist", isFinal);
}

async function errorIsNotCached(video) {
  const control = (verb) => run(cluster.program, [verb], { env: { ...process.env, ...renderer.env } });
  const segment = await topSegment(new URL(video.hls_url, cache), 20);
  await control("pause");
  for (let request = 0; request < 2; request += 1) {
    const response = await fetch(segment.url);
    const { code, detail } = await response.json();
    assert.deepEqual([response.status, code, response.headers.get("x-cache")], [503, "segment_unavailable", "MISS"]);
    assert.match(detail, /paused/);
  }
  await control("resume");
  await untilServed(segment.url);
  await assertVideoSegment(segment, video.number);
}

async function survivesRestart(video) {
  const [old, fresh] = [await topSegment(video.playlist, 30), await topSegment(video.playlist, 10)];
  const bytes = await download(old.url);
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  await Promise.all(cluster.nodes.map((node) => node.start()));
  assert.deepEqual(await download(old.url), bytes);
  assert.deepEqual([await served("cache"), await served("rendered")], [1, 0]);
  await untilServed(fresh.url);
  await assertVideoSegment(fresh, video.number);
}

async function rendersAllRenditions(video) {
  const { generation } = await show(video);
  assert.match(await cluster.cli("render", video.id, "--all-renditions"), /: rendering all renditions$/);
  const whenReplaced = async () => {
    const now = await show(video);
    assert.ok(now.seekable && now.hls_url, "the video stays playable");
    return now.generation !== generation && now;
  };
  const complete = await until("all renditions are rendered", whenReplaced, 120);
  assert.ok(complete.renditions.every((rendition) => !rendition.on_demand));
  assert.deepEqual(checkStoredPlaylists(complete), ["108p/media.m3u8", "180p/media.m3u8"]);
  await assertExactFrames(edge.url, complete, video.number, LAZY_SECONDS);
}

async function originBecomesEmpty() {
  let left;
  const isEmpty = async () => {
    await cluster.cli("origin", "sweep", "--retired");
    try {
      left = stored("hls");
    } catch (error) {
      // A node has just removed a folder.
      if (error.code !== "ENOENT") throw error;
    }
    return left?.length === 0;
  };
  await until(() => `the origin is empty; it has ${left?.join(", ")}`, isEmpty, 90, 500);
}

async function needsGrant(video) {
  const grant = async () => (await cluster.post(`videos/${video.id}/grant`).catch(() => null))?.hls_url;
  const playlist = new URL(await until("the cluster has a signing key", grant), edge.url);
  const { url } = await topSegment(playlist, 30);
  assert.equal((await fetch(url.href.replace(/\/hls\/s\/[^/]+/, "/hls"))).status, 403);
  assert.ok(!(await cluster.jobs(video.id)).some((job) => job.on_demand), "a refused request renders nothing");
  await assertPlaysAt(playlist, video.number, 30);
}

const remove = (videos) => cluster.cli("rm", "--permanently", ...videos.map(({ id }) => id));
async function check(scenario, video) {
  console.log(`${scenario.name}: ${video.filename}`);
  return scenario(video);
}

const freeSlots = await occupySlots(cluster, renderer);
const videos = [];
for (const name of Object.keys(SOURCES)) videos.push(await upload(name, SECONDS));
const [mp4, mxf, ts, interlaced] = videos;
assert.ok(mp4.renditions[0].copy);
assert.notEqual((await cluster.api(`videos/${interlaced.id}/probe`)).video.field_order, "progressive");
for (const video of videos) await check(playsAnywhere, video);
await check(playsThroughCache, mxf);
await check(canBeReviewed, ts);
const flooded = await check(floodBlocksNoOtherViewer, mp4);
await remove([mp4, ts, interlaced, flooded]);
await freeSlots();
await check(keepsPlayingWhenReady, mxf);

cluster.settings = cluster.settings.replace('lazy = "never"', 'lazy = "always"');
cluster.configure();
await cluster.apply();
const lazy = await upload("broadcast.ts", LAZY_SECONDS);
const { renditions } = await cluster.waitUntilReady(lazy.id);
assert.deepEqual(Object.fromEntries(renditions.map((it) => [it.name, it.on_demand])), { "180p": true, "108p": false });
await assertPlaysAt(lazy.playlist, lazy.number, 30);
await check(errorIsNotCached, lazy);
await check(survivesRestart, lazy);
await step(process.execPath, ["scripts/lint-hls.mjs", lazy.playlist.href]);
assert.deepEqual(checkStoredPlaylists(lazy), ["108p/media.m3u8"]);
await check(rendersAllRenditions, lazy);

await remove([mxf, lazy]);
await originBecomesEmpty();

// Playback is private once there are users.
await cluster.signIn();
const restricted = await upload("progressive.mp4", LAZY_SECONDS);
await cluster.waitUntilReady(restricted.id);
await check(needsGrant, restricted);
await cluster.remove();
process.exit(0);
