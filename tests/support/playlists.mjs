// Reads HLS playlists as a player does.

import assert from "node:assert/strict";
import { parse } from "../../scripts/hls/m3u8.mjs";

export async function readPlaylist(url) {
  const response = await fetch(url);
  const text = await response.text();
  assert.equal(response.status, 200, `${url}: ${text}`);
  return parse(text);
}

/** The URLs of the video playlists in a multivariant playlist, smallest first, and of its first audio playlist. */
export async function renditionsOf(url) {
  const { variants, media } = await readPlaylist(url);
  const sorted = variants.toSorted((a, b) => a.BANDWIDTH - b.BANDWIDTH);
  const audio = media.find(({ TYPE }) => TYPE === "AUDIO");
  return { videos: sorted.map(({ uri }) => new URL(uri, url)), audio: audio && new URL(audio.URI, url) };
}

/** The segments of a media playlist, with absolute URLs and their times in microseconds. */
export async function segmentsOf(url) {
  let endUs = 0;
  return (await readPlaylist(url)).segments.map(({ uri, map, duration }) => {
    endUs += duration;
    return { url: new URL(uri, url), init: new URL(map.uri, url), startUs: endUs - duration, endUs };
  });
}

/** The segment of a media playlist that contains `second`. */
export const segmentAt = async (url, second) => (await segmentsOf(url)).find(({ endUs }) => endUs > second * 1e6);
