// Checks single segments of numbered videos whose audio is a sweep, which sounds different at every position.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fragments, init as parseInit } from "../../../scripts/hls/boxes.mjs";
import { renditionsOf, segmentAt } from "../playlists.mjs";
import { temporaryFolder } from "../process.mjs";
import { pause, until } from "../wait.mjs";
import { assertFrames, decode, FRAME_RATE } from "./frames.mjs";

export const SWEEP = "sin(2*PI*(200+10*t)*t)/4";
const sweep = (t) => Math.sin(2 * Math.PI * (200 + 10 * t) * t);
const SAMPLE_RATE = 48_000;
/** An AAC frame overlaps the one before it, so the start of a segment doesn't decode by itself. */
const SKIPPED_SAMPLES = 2048;
/** Allows for the rounding of timestamps in the source: half a millisecond. */
const LAG_MAX = 24;

const folder = temporaryFolder("segments");
let files = 0;

/** Downloads a file. Like a player, it asks again while the node answers that it is still rendering. */
export function download(url) {
  const attempt = async () => {
    const response = await fetch(url);
    const body = Buffer.from(await response.arrayBuffer());
    if (response.ok) return body;
    assert.ok(body.includes("segment_not_ready"), `${url}: ${response.status} ${body}`);
    await pause(1000 * response.headers.get("retry-after"));
    return null;
  };
  return until(`${url} is rendered`, attempt, 120);
}

/** Saves a segment with its init segment, and checks that its timestamp is the one in the playlist. */
async function save(segment) {
  const media = await download(segment.url);
  const init = await download(segment.init);
  const track = parseInit(init);
  const startUs = (fragments(media, track.defaults)[0].time * 1e6) / track.timescale;
  assert.ok(
    Math.abs(startUs - segment.startUs) < 100,
    `${segment.url} starts at ${startUs} µs, not ${segment.startUs}`,
  );
  files += 1;
  const file = join(folder, `${files}.mp4`);
  writeFileSync(file, Buffer.concat([init, media]));
  return file;
}

/** Checks that a video segment has exactly the frames of video `number` that start at `startUs`. */
export async function assertVideoSegment(segment, number) {
  const frame = (us) => Math.round((us * FRAME_RATE) / 1e6);
  await assertFrames(await save(segment), number, frame(segment.startUs), frame(segment.endUs));
}

export async function assertAudioSegment(segment) {
  const bytes = await decode(await save(segment), ["-ac", "1", "-f", "f32le"]);
  const samples = new Float32Array(new Uint8Array(bytes).buffer);
  const [first, end] = [segment.startUs, segment.endUs].map((us) => Math.round((us * SAMPLE_RATE) / 1e6));
  assert.equal(samples.length, end - first, `samples in ${segment.url}`);
  const expected = Float32Array.from({ length: samples.length }, (_, at) => sweep((first + at) / SAMPLE_RATE));
  const correlation = (lag) => {
    let [product, energy, expectedEnergy] = [0, 0, 0];
    for (let at = SKIPPED_SAMPLES; at < samples.length - SKIPPED_SAMPLES; at += 1) {
      product += samples[at] * expected[at + lag];
      energy += samples[at] ** 2;
      expectedEnergy += expected[at + lag] ** 2;
    }
    return product / Math.sqrt(energy * expectedEnergy);
  };
  const best = Math.max(...Array.from({ length: 2 * LAG_MAX + 1 }, (_, index) => correlation(index - LAG_MAX)));
  assert.ok(best > 0.98, `${segment.url} has a correlation of ${best} with the source`);
}

/** Checks the segments at `second` in every rendition of the multivariant playlist of video `number`. */
export async function assertPlaysAt(playlist, number, second) {
  const { videos, audio } = await renditionsOf(playlist);
  await Promise.all([
    ...videos.map(async (url) => assertVideoSegment(await segmentAt(url, second), number)),
    segmentAt(audio, second).then(assertAudioSegment),
  ]);
}
