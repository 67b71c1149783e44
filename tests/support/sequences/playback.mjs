// Downloads and decodes the renditions of a video. Unlike a player, it never repeats a failed request.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { renditionsOf, segmentsOf } from "../playlists.mjs";
import { temporaryFolder } from "../process.mjs";
import { readFrames } from "./frames.mjs";

const folder = temporaryFolder("playback");
let files = 0;

export async function fetchBytes(url) {
  const response = await fetch(url);
  const body = Buffer.from(await response.arrayBuffer());
  if (response.status !== 200) assert.fail(`${url}: ${response.status} ${body}`);
  return body;
}

/** Downloads consecutive segments of a media playlist, and returns them as one MP4 file. */
export async function fetchSegments(segments) {
  const parts = [];
  for (const url of [segments[0].init, ...segments.map(({ url }) => url)]) parts.push(await fetchBytes(url));
  return Buffer.concat(parts);
}

export const fetchRendition = async (playlist) => fetchSegments(await segmentsOf(playlist));

/** Writes an MP4 file into a temporary folder, and returns its path. */
export function saveMp4(bytes) {
  files += 1;
  const file = join(folder, `${files}.mp4`);
  writeFileSync(file, bytes);
  return file;
}

/** Checks that every rendition of `video` has exactly the frames `expected`, given as `[number, revision]`. */
export async function assertShows(node, video, expected) {
  const { videos } = await renditionsOf(new URL(video.hls_url, node.url));
  assert.equal(videos.length, video.renditions.length);
  for (const playlist of videos) {
    const frames = await readFrames(saveMp4(await fetchRendition(playlist)));
    assert.equal(frames.length, expected.length, `frames in ${playlist}`);
    for (const [index, frame] of frames.entries())
      assert.deepEqual(frame, expected[index], `index ${index} of ${playlist} is ${frame}, not ${expected[index]}`);
  }
}
