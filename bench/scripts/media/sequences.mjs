// Measures image sequences on a single node. Run it on an idle machine.
//
//   node bench/scripts/media/sequences.mjs PROGRAM CLIP [--parts latency,inspect,memory,long] [OPTIONS]
//
//   latency  From a new or rewritten 2K frame being complete until a viewer has downloaded it in the top rendition.
//            Target: 5 s.  [--folders in_place,watch] [--samples 20]
//   inspect  From the request for an inspected frame until its image has arrived. Target: 1 s at 2K.
//            [--sizes 2k,4k] [--compressions zip,piz,dwaa] [--samples 20]
//   memory   Peak memory for a 2K shot, and for one that is 20 times as long.  [--frames 48]
//   long     Import time and catalogue size for an in-place shot of tiny frames.  [--long-frames 200000]
//
// Set OIIOTOOL to use an existing oiiotool, whose OpenColorIO must be version 2.5 or newer.
//
// @setup footage-sources oiio
// @build release
// @args target/footage/bunny.mp4

import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, mkdtempSync, renameSync, statSync, writeFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { seeded } from "../../../tests/support/chance.mjs";
import { FarmCluster } from "../../../tests/support/farm/cluster.mjs";
import { decode } from "../../../tests/support/farm/frames.mjs";
import { renditionsOf, segmentAt } from "../../../tests/support/playlists.mjs";
import { atExit, removeFolder } from "../../../tests/support/process.mjs";
import { exrFrame, framePath, numbers } from "../../../tests/support/sequences/frames.mjs";
import { fetchSegments, saveMp4 } from "../../../tests/support/sequences/playback.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { printTable } from "../../support/comparison.mjs";
import { watchMemory } from "../../support/process-usage.mjs";
import {
  CACHE,
  COMPRESSIONS,
  FIRST,
  FPS,
  makeShot,
  markedFrame,
  SHOT,
  SIZES,
  sourceFrames,
} from "../../support/sequence-sources.mjs";

const SOURCE_2K = { size: "2k", compression: "zip", view: "aces2" };
const LIMIT_SECONDS = 1800;
/** Hard links to each tiny frame. ext4 allows 65,000. */
const LINKS_MAX = 25_000;

const PARTS = { latency, inspect, memory, long };
const choices = {
  parts: Object.keys(PARTS),
  folders: ["in_place", "watch"],
  sizes: Object.keys(SIZES),
  compressions: COMPRESSIONS,
};
const counts = { samples: 20, frames: 48, "long-frames": 200_000 };
const all = Object.fromEntries(Object.entries(choices).map(([name, valid]) => [name, valid.join()]));
const [options, program, clip] = readArguments("sequences.mjs PROGRAM CLIP [OPTIONS]", { ...all, ...counts });
function usageError(message) {
  console.error(message);
  process.exit(2);
}
for (const name of Object.keys(counts))
  if (!Number.isInteger(options[name]) || options[name] < 1) usageError(`--${name} must be a positive whole number.`);
for (const [name, valid] of Object.entries(choices)) {
  options[name] = String(options[name]).split(",");
  if (!options[name].every((it) => valid.includes(it))) usageError(`--${name} must be a list of: ${valid.join(", ")}`);
}

// Hard links to the cached frames need a folder on the same file system.
mkdirSync(CACHE, { recursive: true });
const work = mkdtempSync(join(CACHE, "run-"));
atExit(() => removeFolder(work));

const seconds = (value) => `${value.toFixed(1)} s`;

/** A new node with an empty render folder, and one shot that is prepared outside it. */
class Studio {
  static async start({ kind = "in_place", slots = "auto" } = {}) {
    const studio = new Studio();
    studio.home = mkdtempSync(join(work, "studio-"));
    const root = join(studio.home, "renders");
    mkdirSync(root);
    Object.assign(studio, { staging: join(studio.home, SHOT), shot: join(root, SHOT) });
    const settings = `[[${kind}]]\nnode = "bench"\npath = "${root}"\nsequences = true`;
    studio.cluster = await FarmCluster.create(program, ["bench"], settings);
    [studio.node] = studio.cluster.nodes;
    studio.node.section = `slots = ${JSON.stringify(slots)}`;
    await studio.cluster.form();
    if (slots !== 0) await studio.node.encoders();
    return studio;
  }

  /** Moves the shot into the render folder, so that all its frames appear at once. */
  reveal() {
    renameSync(this.staging, this.shot);
  }

  /** Polls until the shot is a video for which `isDone` is true, and returns that. */
  waitFor(what, isDone) {
    const poll = async () => {
      const [video] = (await this.cluster.api("videos")).items;
      assert.equal(video?.error ?? null, null);
      return video && isDone(video) && video;
    };
    return until(what, poll, LIMIT_SECONDS, 100);
  }

  async waitUntilCurrent(frames) {
    const isCurrent = (it) => it.status === "ready" && it.duration_frames === frames && !it.sequence.is_updating;
    const video = await this.waitFor(`${frames} frames are rendered`, isCurrent);
    assert.deepEqual([video.sequence.files, video.sequence.bad_frames], [frames, 0]);
    return video;
  }

  async remove() {
    await this.cluster.remove();
    removeFolder(this.home);
  }
}

/** Writes `file` as the frame at `index`. Returns the seconds until a viewer has a segment that decodes to it. */
async function timeFrame(studio, before, index, file, isMarked) {
  copyFileSync(file, framePath(studio.shot, SHOT, FIRST + index));
  const start = performance.now();
  for (let video = before; ; ) {
    const { generation } = video;
    const isNew = (it) => it.generation !== generation && it.duration_frames > index;
    video = await studio.waitFor(`frame ${FIRST + index} plays`, isNew);
    const { videos } = await renditionsOf(new URL(video.hls_url, studio.node.url));
    const segment = await segmentAt(videos.at(-1), (index + 0.5) / FPS);
    const bytes = await fetchSegments([segment]);
    const elapsed = (performance.now() - start) / 1000;
    const corner = ["-vf", "crop=64:64:0:0,scale=1:1,format=gray", "-fps_mode", "passthrough", "-f", "rawvideo"];
    const luma = (await decode(saveMp4(bytes), corner))[index - Math.round((segment.startUs * FPS) / 1e6)];
    if (isMarked ? luma > 128 : luma < 128) return elapsed;
  }
}

async function latency() {
  const [files, marked] = [await sourceFrames(clip, SOURCE_2K), await markedFrame(clip, SOURCE_2K)];
  const [chance, rows] = [seeded(1), []];
  for (const kind of options.folders) {
    const studio = await Studio.start({ kind });
    let frames = Math.max(5 * FPS, options.samples);
    const spacing = Math.floor(frames / options.samples);
    // Rewriting a hard link would change the cache.
    makeShot(studio.staging, files, frames, copyFileSync);
    studio.reveal();
    for (const change of ["rewritten", "new"]) {
      const times = [];
      for (let sample = 0; sample < options.samples; sample += 1) {
        const before = await studio.waitUntilCurrent(frames);
        // Without this, every frame would arrive at the same point between two scans of the folder.
        await pause(chance.below(500));
        // New frames alternate, so that a held frame doesn't count.
        const isMarked = change === "rewritten" || sample % 2 === 0;
        const index = change === "new" ? frames : sample * spacing;
        frames = Math.max(frames, index + 1);
        times.push(await timeFrame(studio, before, index, isMarked ? marked : files[0], isMarked));
      }
      console.log(`${kind}, ${change}: ${times.map((time) => time.toFixed(1)).join(" ")}`);
      rows.push([kind, change, times.length, seconds(median(times)), seconds(Math.max(...times)), "5 s"]);
    }
    await studio.remove();
  }
  printTable(["Folder", "2K frame", "Samples", "Median", "Worst", "Target"], rows);
}

/** Renders an in-place shot on a new node. Returns the seconds from its first job, and the peak memory. */
async function renderInPlace(files, frames) {
  const studio = await Studio.start();
  makeShot(studio.staging, files, frames);
  const stopWatching = watchMemory(studio.node.child.pid);
  studio.reveal();
  const video = await studio.waitUntilCurrent(frames);
  const [end, peak] = [Date.now(), stopWatching()];
  const jobs = await studio.cluster.jobs(video.id);
  const start = Math.min(...jobs.map(({ created_at }) => new Date(created_at)));
  await studio.remove();
  return { wall: (end - start) / 1000, peak };
}

/** Requests frames with a different exposure each time. Returns the median and worst times, and the last size. */
async function timeInspection(source) {
  const [files, studio] = [await sourceFrames(clip, source), await Studio.start()];
  makeShot(studio.staging, files, files.length);
  studio.reveal();
  const { id } = await studio.waitUntilCurrent(files.length);
  const times = [];
  let image;
  for (let sample = 0; sample < options.samples; sample += 1) {
    const path = `videos/${id}/frames/${FIRST + (sample % files.length)}/image?exposure=${(sample % 9) - 4}`;
    const start = performance.now();
    const response = await fetch(`${studio.node.url}/api/v1/${path}`);
    image = await response.arrayBuffer();
    times.push(performance.now() - start);
    assert.equal(response.status, 200);
  }
  await studio.remove();
  const shown = [median(times), Math.max(...times)].map((time) => `${time.toFixed(0)} ms`);
  return [...shown, (image.byteLength / 1e6).toFixed(1)];
}

async function inspect() {
  const rows = [];
  for (const size of options.sizes)
    for (const compression of options.compressions) {
      const figures = await timeInspection({ ...SOURCE_2K, size, compression });
      rows.push([`${size} ${compression}`.toUpperCase(), ...figures, size === "2k" ? "1000 ms" : ""]);
    }
  printTable(["Inspected frame", "Median", "Worst", "MB per image", "Target"], rows);
}

async function memory() {
  const [files, rows] = [await sourceFrames(clip, SOURCE_2K), []];
  for (const frames of [options.frames, 20 * options.frames]) {
    const { wall, peak } = await renderInPlace(files, frames);
    rows.push([frames, seconds(wall), ...[peak.node, peak.worker, peak.together].map((it) => `${it.toFixed(0)} MiB`)]);
  }
  printTable(["2K frames", "Time", "Node", "Largest worker", "Node and workers"], rows);
}

/** Imports a shot of tiny frames until `isDone`. A backup has every record of the catalogue, uncompressed. */
async function importTiny(frames, slots, isDone) {
  const studio = await Studio.start({ slots });
  const files = numbers(0, Math.floor(frames / LINKS_MAX)).map((number) => join(studio.home, `${number}.exr`));
  for (const file of files) writeFileSync(file, exrFrame(FIRST, 1, { width: 128, height: 72 }));
  makeShot(studio.staging, files, frames);
  const catalogueBytes = async () => {
    const backup = join(studio.home, "catalogue.backup");
    await studio.cluster.cli("backup", backup);
    return statSync(backup).size;
  };
  const bytesBefore = await catalogueBytes();
  const [start, stopWatching] = [performance.now(), watchMemory(studio.node.child.pid)];
  studio.reveal();
  await studio.waitFor(`${frames} frames are imported`, isDone);
  const [elapsed, peak] = [(performance.now() - start) / 1000, stopWatching()];
  const bytes = (await catalogueBytes()) - bytesBefore;
  await studio.remove();
  return [seconds(elapsed), `${bytes} B`, `${peak.node.toFixed(0)} MiB`];
}

async function long() {
  const rows = [];
  for (const frames of [10 * FPS, options["long-frames"]]) {
    // Without slots, the catalogue gets only the video and its probe job.
    const listed = await importTiny(frames, 0, (video) => video.sequence.files === frames);
    // The first frames are imported and rendered by themselves. The jobs for the others follow.
    const isPlayable = (video) => video.sequence.files === frames && video.status === "ready";
    const planned = await importTiny(frames, "auto", isPlayable);
    rows.push([frames, "imported", ...listed], [frames, "playable, with all jobs queued", ...planned]);
  }
  printTable(["Frames", "State", "Time", "Growth of the catalogue", "Peak memory of the node"], rows);
}

console.log(`${availableParallelism()} cores, load ${loadavg()[0].toFixed(2)}`);
for (const part of options.parts) await PARTS[part]();
