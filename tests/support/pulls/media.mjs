// Reads a movie file or a folder of frames with ffmpeg, as a conform would: its reel, timecode, frames and samples.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { extname, join } from "node:path";
import { run, temporaryFolder } from "../process.mjs";
import { FPS, formatTimecode, parseTimecode } from "./timecode.mjs";

const SAMPLES_PER_FRAME = 48_000 / FPS;
const SAMPLE_BYTES = 4;
const FORMAT = [
  "codec_name",
  "profile",
  "width",
  "height",
  "pix_fmt",
  "color_primaries",
  "color_transfer",
  "color_space",
];
/** Containers name the field order differently, so it is read from a decoded frame. */
const FIELDS = ["interlaced_frame", "top_field_first"];

const scratch = temporaryFolder("samples");
let decodes = 0;

/**
 * Returns `{ path, reel, start, format, hashes, tracks }`. `start` is the timecode in frames, `hashes` has the MD5 of
 * each decoded frame, and `tracks` the samples of each audio track. `options` are input options of ffmpeg.
 */
export function readMedia(path, options = []) {
  return statSync(path).isDirectory() ? readSequence(path) : readMovie(path, options);
}

/** Asserts that `pulled` has the frame of `original` at a timecode, with the same samples in every audio track. */
export function assertSameFrame(pulled, original, frame) {
  const place = `${formatTimecode(frame)} in ${pulled.path}`;
  const [own, expected] = [pulled, original].map(({ hashes, start }) => hashes[frame - start]);
  assert.ok(own, `there is no frame at ${place}`);
  const found = () => original.hashes.flatMap((hash, index) => (hash === own ? [original.start + index] : []));
  assert.equal(own, expected, `the frame at ${place} is the original's at [${found().map(formatTimecode)}]`);

  assert.equal(pulled.tracks.length, original.tracks.length, `the number of audio tracks in ${pulled.path}`);
  for (const track of original.tracks.keys()) {
    const [own, expected] = [pulled, original].map((media) => samplesOf(media, track, frame));
    assert.ok(expected.length > 0 && own.equals(expected), `audio track ${track + 1} differs at ${place}`);
  }
}

function samplesOf({ tracks, start }, track, frame) {
  const { channels, samples } = tracks[track];
  const frameBytes = SAMPLES_PER_FRAME * SAMPLE_BYTES * channels;
  return samples.subarray((frame - start) * frameBytes, (frame - start + 1) * frameBytes);
}

async function readMovie(path, options) {
  const entries = ["-show_format", "-show_streams", "-show_frames", "-read_intervals", "%+0.5"];
  const { stdout } = await run("ffprobe", ["-v", "error", "-of", "json", ...entries, ...options, path]);
  const { format, streams, frames } = JSON.parse(stdout);
  const tag = (name) => [format, ...streams].map(({ tags }) => tags?.[name]).find(Boolean);
  assert.ok(tag("timecode"), `${path} has no timecode`);

  const audio = streams.filter((stream) => stream.codec_type === "audio");
  decodes += 1;
  const files = audio.map((_, track) => join(scratch, `${decodes}-${track}`));
  const outputs = files.flatMap((file, track) => ["-map", `0:a:${track}`, "-f", "s32le", file]);
  const hashes = await frameHashes([...options, "-i", path, ...outputs]);

  const video = streams.find((stream) => stream.codec_type === "video");
  const frame = frames.find((frame) => frame.media_type === "video");
  const pick = (names, from) => Object.fromEntries(names.map((name) => [name, from[name]]));
  return {
    path,
    reel: tag("reel_name"),
    start: parseTimecode(tag("timecode")),
    format: { ...pick(FORMAT, video), ...pick(FIELDS, frame) },
    hashes,
    tracks: audio.map(({ channels }, track) => ({ channels, samples: readFileSync(files[track]) })),
  };
}

async function readSequence(path) {
  const names = readdirSync(path).sort();
  const extension = extname(names[0]);
  const headers = names.map((name) => (extension === ".dpx" ? dpxHeader : exrHeader)(readFileSync(join(path, name))));
  const [{ reel, start }] = headers;
  const consecutive = names.map((_, index) => ({ reel, start: start + index }));
  assert.deepEqual(headers, consecutive, `the timecodes in ${path}`);

  const hashes = await frameHashes(["-pattern_type", "glob", "-i", join(path, `*${extension}`)]);
  return { path, reel, start, format: { extension }, hashes, tracks: [] };
}

function dpxHeader(file) {
  return { reel: file.toString("latin1", 1556, 1588).replaceAll("\0", ""), start: unpack(file.readUInt32BE(1920)) };
}

function exrHeader(file) {
  const value = (name, type) => {
    const key = `${name}\0${type}\0`;
    const at = file.indexOf(key) + key.length;
    return file.subarray(at + 4, at + 4 + file.readUInt32LE(at));
  };
  return { reel: value("reelName", "string").toString(), start: unpack(value("timeCode", "timecode").readUInt32LE()) };
}

/** Parses a timecode of binary-coded decimals. */
function unpack(packed) {
  return parseTimecode(packed.toString(16).padStart(8, "0").match(/../g).join(":"));
}

/** The MD5 of each frame that ffmpeg decodes with these arguments, in the frame's own pixel format. */
async function frameHashes(words) {
  const output = ["-map", "0:v:0", "-fps_mode", "passthrough", "-f", "framemd5", "-"];
  const { stdout } = await run("ffmpeg", ["-v", "error", ...words, ...output]);
  return stdout.match(/(?<=, )[0-9a-f]{32}$/gm) ?? [];
}
