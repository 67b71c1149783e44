// Generates numbered sources for string-outs, and checks rendered files against them with ffmpeg.
//
// A frame shows its source and number as 4×4 bits. Its audio is one click, at a position that depends on the number.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../process.mjs";

/**
 * @typedef {{ num: number, den: number }} Rate
 * @typedef {{ size: { width: number, height: number }, frame_rate: Rate }} Format
 * @typedef {Format & { number: number, path: string, hasAudio: boolean, isStill?: boolean, isAudio?: boolean, id?: string }} Source
 * @typedef {{ source: Source, from: number, to: number, isGap?: boolean, audioTrack?: string }} Item
 */

export const SOURCE_FRAMES = 96;
/** Metadata of every source. */
export const TITLE = "Confidential title";
const SAMPLE_RATE = 48_000;
const MS = SAMPLE_RATE / 1000;
const AAC_FRAME = 1024;
const H264 = "-c:v libx264 -preset veryfast -g 30 -pix_fmt yuv420p";
const SOURCES = [
  ["silent.mp4", 30, 1, 128, 72, H264],
  ["aac.mp4", 25, 1, 256, 144, `${H264} -c:a aac -ac 2 -b:a 256k`],
  ["timecode.mov", 30000, 1001, 96, 72, `${H264} -c:a pcm_s24le -ac 2 -timecode 00:59:59;00`],
  ["mono-44100.mp4", 24000, 1001, 72, 128, `${H264} -c:a aac -ar 44100 -b:a 160k`],
  ["prores.mov", 60000, 1001, 192, 80, "-c:v prores_ks -pix_fmt yuv422p10le -c:a pcm_s16le -ar 44100"],
  ["mpeg2.mxf", 50, 1, 128, 72, "-c:v mpeg2video -g 12 -bf 2 -q:v 2 -pix_fmt yuv420p -c:a pcm_s16le"],
];
/** The still has the frame rate of the timeline that holds it. */
export const STILL_AND_AUDIO = [
  ["title.png", 30000, 1001, 96, 72, "-frames:v 1 -update 1"],
  ["voice.wav", 25, 1, 128, 72, "-c:a pcm_s16le -ac 2"],
  ["right-only.wav", 25, 1, 128, 72, "-c:a pcm_s16le -af pan=stereo|c1=c0"],
];

/** @type {(...words: string[]) => Promise<Buffer>} */
const ffmpeg = async (...words) => {
  const { stdout, stderr } = await run("ffmpeg", ["-v", "error", "-y", ...words], { encoding: "buffer" });
  assert.equal(stderr.toString(), "");
  return stdout;
};

/** @type {(frame: number, rate: Rate) => number} */
const sampleAt = (frame, { num, den }) => Math.round((frame * den * SAMPLE_RATE) / num);
/** @type {(source: Source, frame: number) => number} */
const codeOf = (source, frame) => source.number * 1000 + frame;
/** @type {(source: Source, frame: number) => number} */
const clickOf = (source, frame) => sampleAt(frame, source.frame_rate) + 200 + ((codeOf(source, frame) * 149) % 400);

/** @type {(folder: string, list?: typeof SOURCES) => Promise<Source[]>} */
export const makeSources = (folder, list = SOURCES) =>
  Promise.all(
    list.map(async ([name, num, den, width, height, options], index) => {
      const [path, hasAudio] = [join(folder, name), options.includes("-c:a")];
      const source = { number: index + 1, path, hasAudio, size: { width, height }, frame_rate: { num, den } };
      const pixels = new Uint8Array(SOURCE_FRAMES * 16);
      const samples = new Float32Array(sampleAt(SOURCE_FRAMES, source.frame_rate));
      for (let frame = 0; frame < SOURCE_FRAMES; frame += 1) {
        for (let bit = 0; bit < 16; bit += 1) pixels[frame * 16 + bit] = (codeOf(source, frame) >> bit) & 1 ? 200 : 60;
        for (let at = -8; at <= 8; at += 1) samples[clickOf(source, frame) + at] = 0.1 * (8 - Math.abs(at));
      }
      writeFileSync(`${path}.gray`, pixels);
      writeFileSync(`${path}.pcm`, samples);
      await ffmpeg(
        ...["-f", "rawvideo", "-pix_fmt", "gray", "-s", "4x4", "-r", `${num}/${den}`, "-i", `${path}.gray`],
        ...(hasAudio ? ["-f", "f32le", "-ar", `${SAMPLE_RATE}`, "-i", `${path}.pcm`] : []),
        ...["-vf", `scale=${width}:${height}:flags=neighbor,setsar=1`, ...options.split(" ")],
        ...["-metadata", `title=${TITLE}`, path],
      );
      return { ...source, isStill: name.endsWith(".png"), isAudio: name.endsWith(".wav") };
    }),
  );

/** The expected content of a timeline. */
export class Timeline {
  /** @type {{ source: Source, code: number | "black" }[]} */
  frames = [];
  /** @type {{ at: number, isWhole: boolean }[]} */
  clicks = [];

  /**
   * @param {Format} format
   * @param {Item[]} items
   */
  constructor({ size, frame_rate: rate }, items) {
    Object.assign(this, { size, rate });
    for (const { source, from, to, isGap } of items) {
      const [num, den] = [source.frame_rate.num * rate.den, source.frame_rate.den * rate.num];
      const shift = sampleAt(this.frames.length, rate) - sampleAt(from, source.frame_rate);
      for (let offset = 0; offset < Math.max(1, Math.round(((to - from) * den) / num)); offset += 1) {
        const frame = source.isStill ? 0 : from + Math.floor((offset * num) / den);
        const code = isGap || source.isAudio ? "black" : codeOf(source, frame);
        this.frames.push({ source, code });
      }
      const end = sampleAt(this.frames.length, rate);
      for (let frame = from; frame < to && source.hasAudio && !isGap; frame += 1) {
        const at = clickOf(source, frame) + shift;
        if (at < end + MS) this.clicks.push({ at, isWhole: at < end - MS });
      }
    }
  }

  /**
   * Reads the code of a frame that shows `source` between black bars.
   * @param {Buffer} image
   * @param {Source} source
   */
  #read(image, source) {
    if (image.every((value) => value < 20)) return "black";
    const { width, height } = this.size;
    const scale = Math.min(width / source.size.width, height / source.size.height);
    const [across, down] = [source.size.width * scale, source.size.height * scale];
    if ((across < width || down < height) && Math.max(image[0], image.at(-1)) >= 20) return "no bars";
    let code = 0;
    for (let bit = 0; bit < 16; bit += 1) {
      const x = Math.floor(width / 2 + (((bit % 4) - 1.5) * across) / 4);
      const y = Math.floor(height / 2 + (((bit >> 2) - 1.5) * down) / 4);
      code |= Number(image[y * width + x] > 130) << bit;
    }
    return code;
  }

  /** @param {string[]} input */
  async #images(...input) {
    const { width, height } = this.size;
    const output = `-fps_mode passthrough -s ${width}x${height} -pix_fmt gray -f rawvideo -`;
    const [bytes, size] = [await ffmpeg(...input, ...output.split(" ")), width * height];
    return Array.from({ length: bytes.length / size }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
  }

  /**
   * Checks every frame in an MP4 file, including those that an edit list would hide.
   * @param {string} file
   */
  async checkFrames(file) {
    const images = await this.#images("-ignore_editlist", "1", "-i", file);
    assert.equal(images.length, this.frames.length);
    assert.deepEqual(
      images.map((image, at) => this.#read(image, this.frames[at].source)),
      this.frames.map(({ code }) => code),
    );
  }

  /**
   * Checks that every frame is shown at its time, so that the clicks are in sync too.
   * @param {string} file
   */
  async checkTimes(file) {
    const entries = "packet=pts,stream_index:stream=time_base,start_pts";
    const { stdout } = await run("ffprobe", ["-v", "error", "-show_entries", entries, "-of", "json", file]);
    const { packets, streams } = JSON.parse(stdout);
    assert.deepEqual(
      streams.slice(0, 2).map((stream) => stream.start_pts),
      [0, 0],
    );
    const ticks = (Number(streams[0].time_base.split("/")[1]) * this.rate.den) / this.rate.num;
    const times = packets.filter((packet) => packet.stream_index === 0).map(({ pts }) => pts / ticks);
    assert.deepEqual(
      times.sort((a, b) => a - b),
      [...this.frames.keys()],
    );
  }

  /** @param {string} file */
  async checkPoster(file) {
    const [image] = await this.#images("-i", file);
    assert.ok(
      this.frames.some(({ source, code }) => this.#read(image, source) === code),
      "the poster is shared",
    );
  }

  /**
   * Checks that the audio has the expected clicks and nothing else. Returns the error of each in milliseconds.
   * @param {string} file
   */
  async checkAudio(file) {
    const bytes = await ffmpeg("-ignore_editlist", "1", "-i", file, "-af", "pan=mono|c0=c0", "-f", "f32le", "-");
    const samples = new Float32Array(new Uint8Array(bytes).buffer);
    const first = "-v error -select_streams a -read_intervals %+#1 -show_entries packet=pts -of json".split(" ");
    // The pre-roll that an edit list hides.
    const hidden = -JSON.parse((await run("ffprobe", [...first, file])).stdout).packets[0].pts;
    const excess = samples.length - hidden - sampleAt(this.frames.length, this.rate);
    assert.ok(Math.abs(excess) < AAC_FRAME, `the audio is ${excess} samples too long`);
    const errors = [];
    for (const { at, isWhole } of this.clicks) {
      const near = samples.subarray(hidden + at - MS, hidden + at + MS);
      // As in every audio rendition, the first AAC frame fades in.
      if (isWhole && at > AAC_FRAME && near.length === 2 * MS) {
        const peak = Math.max(...near);
        assert.ok(peak > 0.35, `no click within 1 ms of sample ${at}`);
        errors.push(Math.abs(near.indexOf(peak) - MS) / MS);
      }
      near.fill(0);
    }
    assert.equal(
      samples.findIndex((sample) => sample > 0.2),
      -1,
      "a click that is not on the timeline",
    );
    return errors;
  }
}
