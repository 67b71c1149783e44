// Makes long videos cheaply, by looping one second without encoding it again, and checks the files made from them.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { createReadStream, mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { run, temporaryFolder } from "../process.mjs";
import { FPS, formatTimecode } from "../pulls/timecode.mjs";

/** The timecode of each video's first frame, in frames. */
export const START = 3600 * FPS;

/** The highest rate gives the most bytes for each second that HLS has to encode as AAC. */
const SAMPLE_RATE = 192_000;
const CHANNELS = 32;

const words = (text) => text.split(" ");
const ffmpeg = async (...options) => (await run("ffmpeg", ["-v", "error", "-xerror", "-y", ...options])).stdout;

/** A beep at the start of each second. The silence between beeps is quick to encode. */
const beep = (hertz) => `sin(2*PI*${hertz}*t)/4*lt(t\\,0.04)`;

const TINY_FRAMES = `-f lavfi -i testsrc2=s=64x64:r=${FPS}:d=1`;

/** Tiny ProRes frames and 32 audio channels, each with its own tone, in tracks of `perTrack` channels. */
function manyChannels(perTrack) {
  const tones = Array.from({ length: CHANNELS }, (_, channel) => beep(500 + 25 * channel));
  const tracks = Array.from({ length: CHANNELS / perTrack }, () => tones.splice(0, perTrack).join("|"));

  const inputs = tracks.map((track) => `-f lavfi -i aevalsrc=${track}:s=${SAMPLE_RATE}:d=1`);
  const maps = tracks.map((_, at) => `-map ${at + 1}`);
  return [TINY_FRAMES, ...inputs, "-map 0", ...maps, "-c:v prores_ks -profile:v 0"].join(" ");
}

const PCM_BYTES_PER_SECOND = CHANNELS * SAMPLE_RATE * 3;

/** `options` make one second of a file, and `bytesPerSecond` is the least that the tested outputs have. */
export const FOOTAGE = {
  pcm: { extension: "mov", options: `${manyChannels(8)} -c:a pcm_s24le`, bytesPerSecond: PCM_BYTES_PER_SECOND },
  // A small original, whose outputs have PCM audio.
  flac: {
    extension: "mkv",
    options: `${manyChannels(4)} -c:a flac -sample_fmt s32 -frame_size ${SAMPLE_RATE / FPS}`,
    bytesPerSecond: PCM_BYTES_PER_SECOND,
  },
  uncompressed: {
    extension: "mov",
    options: `-f lavfi -i testsrc2=s=1920x1080:r=${FPS}:d=1 -c:v rawvideo -pix_fmt uyvy422 -tag:v 2vuy`,
    bytesPerSecond: 1920 * 1080 * 2 * FPS,
  },
  // DNxHR has a constant bit rate, so flat frames, which are quick to encode, give a master of the full size.
  "8k": {
    extension: "mov",
    options: `-f lavfi -i smptehdbars=s=8192x4320:r=${FPS}:d=1 -c:v libx264 -preset ultrafast -pix_fmt yuv420p`,
    bytesPerSecond: 15_000_000 * FPS,
  },
  tiny: {
    extension: "mov",
    options: `${TINY_FRAMES} -f lavfi -i aevalsrc=${beep(500)}:s=48000:d=1 -c:v libx264 -c:a pcm_s16le`,
  },
};

export class Footage {
  /** Writes `seconds` of `kind`, which is a value of `FOOTAGE`, to `stem` plus its extension. */
  static async create(kind, stem, seconds) {
    const second = join(temporaryFolder("second"), `second.${kind.extension}`);
    await ffmpeg(...words(kind.options), second);

    const file = `${stem}.${kind.extension}`;
    mkdirSync(dirname(file), { recursive: true });
    await ffmpeg(...looped(second, seconds), ...words(`-map 0 -c copy -timecode ${formatTimecode(START)}`), file);
    return Object.assign(new Footage(), { second, file, seconds, hasAudio: kind.options.includes("-c:a") });
  }

  /** Checks that `file` has every frame and sample from second `from` to `to`. A copy must have the frames' bytes. */
  async assertIn(file, { from = 0, to = this.seconds, isCopy = false } = {}) {
    const entries = "-select_streams v:0 -show_entries stream=nb_frames:stream_tags=timecode -of json";
    const [video] = JSON.parse((await run("ffprobe", [...words(`-v error ${entries}`), file])).stdout).streams;
    assert.equal(Number(video.nb_frames), (to - from) * FPS, "the number of frames");
    assert.equal(video.tags.timecode, formatTimecode(START + from * FPS));

    // The last frames are the ones beyond 4 GiB.
    const decoded = await ffmpeg("-sseof", "-0.2", "-i", file, ...words("-map 0:v -f framecrc -"));
    assert.equal(decoded.match(/^0,/gm).length, 0.2 * FPS, "the last frames decode");

    const hashes = (input) =>
      ffmpeg(...input, ...words(`-map 0:${isCopy ? "v -map 0:" : ""}a? -c:v copy -c:a pcm_s24le`), ...STREAM_HASHES);
    if (!isCopy && !this.hasAudio) return;
    const [found, expected] = await Promise.all([hashes(["-i", file]), hashes(looped(this.second, to - from))]);
    assert.equal(found, expected, "the hashes of the streams");
  }
}

const STREAM_HASHES = words("-f streamhash -hash murmur3 -");

const looped = (file, times) => ["-stream_loop", String(times - 1), "-i", file];

export async function hashFile(file) {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(file, { highWaterMark: 1 << 22 })) hash.update(chunk);
  return hash.digest("hex");
}
