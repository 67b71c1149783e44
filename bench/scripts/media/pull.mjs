// Compares `reelmesh pull` with one `ffmpeg -c copy` and a sync for each event, on 1080p ProRes HQ in MXF.
//
//   node bench/scripts/media/pull.mjs PROGRAM [--events 100] [--rounds 3]
//
// For a short run, use --events 10 --rounds 1. With 100 events, the originals and the output take 10 GB of disk space,
// and each round up to 5 GB more on the node.
//
// @build release
// @setup media

import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { blobPath } from "../../../tests/support/files.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { mediaBytes, readPullList } from "../../../tests/support/pulls/folder.mjs";
import { frameHashes } from "../../../tests/support/pulls/media.mjs";
import { FPS, formatTimecode } from "../../../tests/support/pulls/timecode.mjs";
import { edl } from "../../../tests/support/pulls/timelines.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { measureRound, prepareMachine, printTable } from "../../support/comparison.mjs";

const [options, program] = readArguments("pull.mjs PROGRAM [OPTIONS]", { events: 100, rounds: 3 });
/** The highest acceptable ratios to ffmpeg's time and bytes. */
const [TIME_TARGET, BYTES_TARGET] = [0.8, 1.1];
const EVENT_FRAMES = 2 * FPS;
const EVENTS_PER_SOURCE = 10;
/** Each round starts one frame later, so that the node has no file for it. Events never touch, and stay separate. */
const STRIDE_FRAMES = EVENT_FRAMES + options.rounds;
/** A prime, so that a cut in the wrong place has other frames. */
const LOOP_FRAMES = 13;

const work = temporaryFolder("pull");
const output = join(work, "output");
// A pull doesn't use the renditions, so a small one saves time after each upload.
const settings = "[render]\nladder = [{ height = 360, video_kbps = 800 }]";
const node = await TestNode.create(program, "bench", { settings });
const ffmpeg = (...words) => run("ffmpeg", ["-v", "error", ...words]);
const seek = (frame) => ["-ss", String(frame / FPS)];

/** The noise makes the encoder use the full bit rate of the profile. */
async function encodeLoop() {
  const file = join(work, "loop.mov");
  const input = ["-f", "lavfi", "-i", `testsrc2=s=1920x1080:r=${FPS},noise=alls=12:allf=t,format=yuv422p10le`];
  await ffmpeg(...input, "-frames:v", String(LOOP_FRAMES), "-c:v", "prores_ks", "-profile:v", "hq", file);
  return file;
}

/** Uploads a source and waits until it is rendered. Its `path` is the node's copy, so that both sides read one file. */
async function addSource(loop, number, events) {
  const reel = `A${String(number).padStart(3, "0")}R1AA`;
  const source = { name: `${reel}_C001.mxf`, reel, start: number * 600 * FPS };
  const file = join(work, source.name);

  const seconds = (events * STRIDE_FRAMES) / FPS;
  const inputs = ["-stream_loop", "-1", "-i", loop, "-f", "lavfi", "-i", `anoisesrc=r=48000:seed=${number}`];
  const tracks = `-map 0:v -map 1:a -map 1:a -c:v copy -r ${FPS} -c:a pcm_s24le -t ${seconds}`.split(" ");
  const tags = ["-timecode", formatTimecode(source.start), "-metadata", `reel_name=${reel}`];
  await ffmpeg(...inputs, ...tracks, ...tags, file);

  await run(program, ["upload", "--wait", file, "--server", node.url]);
  rmSync(file);
  const [video] = (await fetchJson(`${node.url}/api/v1/videos?sort=-created_at&limit=1`)).items;
  assert.deepEqual([video.filename, video.status], [source.name, "ready"]);
  return { ...source, path: blobPath(node, video.blake3) };
}

/** Times `action`, which fills the output folder. Then checks the file that `fileOf` names for three of the events. */
async function measure(edit, action, fileOf) {
  mkdirSync(output);
  await prepareMachine();
  const began = performance.now();
  await action();
  const seconds = (performance.now() - began) / 1000;

  for (const index of new Set([0, edit.length >> 1, edit.length - 1])) {
    const { source, first, length } = edit[index];
    const expected = await frameHashes([...seek(first), "-t", String(length / FPS), "-i", source.path]);
    assert.equal(expected.length, length);
    assert.deepEqual(await frameHashes(["-i", join(output, fileOf(index))]), expected, fileOf(index));
  }

  const bytes = mediaBytes(output);
  rmSync(output, { recursive: true });
  return { seconds, bytes };
}

function withReelmesh(edit) {
  const timeline = join(work, "cut.edl");
  writeFileSync(timeline, edl(edit));
  const pull = () => run(program, ["pull", timeline, "-o", output, "--handles", "0", "--server", node.url]);
  return measure(edit, pull, (index) => readPullList(output)[index].File);
}

function withFfmpeg(edit) {
  const fileOf = (index) => `${index}.mov`;
  const copyAll = async () => {
    for (const [index, { source, first, length }] of edit.entries()) {
      const path = join(output, fileOf(index));
      await ffmpeg(...seek(first), "-i", source.path, "-t", String(length / FPS), "-map", "0", "-c", "copy", path);
      const file = await open(path);
      await file.sync();
      await file.close();
    }
  };
  return measure(edit, copyAll, fileOf);
}

const [loop] = await Promise.all([encodeLoop(), node.start()]);
const events = [];
for (let number = 1; events.length < options.events; number += 1) {
  const count = Math.min(EVENTS_PER_SOURCE, options.events - events.length);
  const source = await addSource(loop, number, count);
  for (let index = 0; index < count; index += 1) events.push({ source, first: index * STRIDE_FRAMES });
}

const rounds = [];
for (let number = 0; number < options.rounds; number += 1) {
  const edit = events.map(({ source, first }) => ({ source, first: first + number, length: EVENT_FRAMES }));
  const programs = Object.entries({ ours: () => withReelmesh(edit), theirs: () => withFfmpeg(edit) });
  rounds.push(await measureRound(programs, number));
}

const medianOf = (key, field) => median(rounds.map((round) => round[key][field]));
const row = (title, key) => [
  title,
  medianOf(key, "seconds").toFixed(2),
  (medianOf(key, "bytes") / 1e6).toFixed(0),
  rounds.map((round) => round[key].seconds.toFixed(2)).join(", "),
];
const ratio = (field) => median(rounds.map(({ ours, theirs }) => ours[field] / theirs[field])).toFixed(3);
const megabits = (medianOf("theirs", "bytes") * 8 * FPS) / (options.events * EVENT_FRAMES * 1e6);

console.log(`${options.events} events of 2 s, from 1080p25 ProRes HQ in MXF at ${megabits.toFixed(0)} Mbit/s.`);
console.log(`Medians of ${options.rounds} alternating rounds. The sampled frames equal the originals'.`);
printTable(
  ["Program", "Seconds", "MB", "Seconds of each round"],
  [row("`reelmesh pull`", "ours"), row("`ffmpeg -c copy` and a sync", "theirs")],
);
console.log(`\nTime: ${ratio("seconds")} of ffmpeg's, at most ${TIME_TARGET}`);
console.log(`Bytes: ${ratio("bytes")} of ffmpeg's, at most ${BYTES_TARGET}`);
process.exit(0);
