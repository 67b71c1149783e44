// The default ladder, and how its renditions are fetched from a node, for benchmarks.

import { appendFileSync, statSync, writeFileSync } from "node:fs";

/** `kbps` as in cluster.toml, and `mostKbps` as `crates/worker/src/encode/encoder.rs` passes it on to x264. */
export const RUNGS = [
  { name: "1080p", size: "1920x1080", kbps: 5000, mostKbps: 4850 },
  { name: "720p", size: "1280x720", kbps: 2800, mostKbps: 2632 },
  { name: "480p", size: "852x480", kbps: 1500, mostKbps: 1410 },
  { name: "360p", size: "640x360", kbps: 800, mostKbps: 720 },
];

/** Writes the rendition `name` of the video with the multivariant playlist `url` into `file`. Returns its bytes. */
export const downloadRendition = async (url, name, file) => {
  const playlistUrl = new URL(`${name}/media.m3u8`, url);
  const playlist = await (await fetch(playlistUrl)).text();
  const segments = playlist.split("\n").filter((line) => line && !line.startsWith("#"));
  writeFileSync(file, "");
  for (const part of [playlist.match(/URI="([^"]+)"/)[1], ...segments])
    appendFileSync(file, Buffer.from(await (await fetch(new URL(part, playlistUrl))).arrayBuffer()));
  return statSync(file).size;
};
