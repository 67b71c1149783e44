// Files to upload, and hashes to compare them.

import { createHash, randomFillSync } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "./process.mjs";

export const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");

/** Generates a clip with picture and sound at `file`. */
export const makeReel = async (program, file, seconds) => {
  await run(program, ["__reel", file, "--seconds", String(seconds)]);
  return file;
};

/** Makes a film without sound at `file`, with ffmpeg. `picture` is a lavfi source, such as `testsrc2=s=320x180:r=25:d=4`. */
export const makeFilm = async (file, picture, framesPerKeyframe) => {
  const codec = ["-c:v", "libx264", "-preset", "ultrafast", "-g", String(framesPerKeyframe), "-pix_fmt", "yuv420p"];
  await run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", picture, ...codec, file]);
  return file;
};

/** Loops `source` for `seconds`, which must be more than 20, as one GOP. Such a video has growing playlists. */
export const withOneKeyframe = async (source, file, seconds) => {
  const codecs = ["-c:v", "libx264", "-preset", "ultrafast", "-x264-params", "keyint=infinite", "-c:a", "aac"];
  await run("ffmpeg", ["-v", "error", "-y", "-stream_loop", "-1", "-i", source, "-t", String(seconds), ...codecs, file]);
  return file;
};

/** A box that players ignore. At the end of a clip it makes the file unique. */
export const freeBox = (content) => {
  const header = Buffer.alloc(8);
  header.writeUInt32BE(header.length + content.length, 0);
  header.write("free", 4, "latin1");
  return Buffer.concat([header, content]);
};

/** Creates a file with unique content, which is not a video. */
export const randomFile = (folder, name, size) => {
  const bytes = randomFillSync(Buffer.allocUnsafe(size));
  const path = join(folder, name);
  writeFileSync(path, bytes);
  return { path, sha256: sha256(bytes) };
};

/** Writes a file, and creates its folder if needed. */
export const writeInFolder = (file, content) => {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
};

/** The path at which `node` stores the original with this BLAKE3 hash. */
export const blobPath = (node, blake3) => join(node.data, "blobs", blake3.slice(0, 2), blake3);
