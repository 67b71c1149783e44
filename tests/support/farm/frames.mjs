// Videos in which every frame shows its own number, and a check of their renditions, frame by frame.

import assert from "node:assert/strict";
import { run } from "../process.mjs";

export const FRAME_RATE = 25;
/** The upper half of a frame is its number in black and white bars, and the lower half is the video's number. */
const BITS = 16;
const TONE = "sin(2*PI*440*t)/8";
const H264_AAC = "-c:v libx264 -preset ultrafast -g 25 -c:a aac";

/**
 * Writes video `number`. `audio` is an expression of the time `t` for its samples, and `codecs` are ffmpeg's output
 * options.
 */
export const makeNumberedVideo = async (file, number, seconds, { audio = TONE, codecs = H264_AAC } = {}) => {
  const bars = `geq=lum='255*mod(floor(if(Y,${number},N)/pow(2,X)),2)'`;
  const enlarge = "scale=320:180:flags=neighbor,setsar=1";
  const frames = `color=s=${BITS}x2:r=${FRAME_RATE}:d=${seconds},format=gray,${bars},${enlarge}`;
  const inputs = ["-f", "lavfi", "-i", frames, "-f", "lavfi", "-i", `aevalsrc=${audio}:d=${seconds}:s=48000`];
  await run("ffmpeg", ["-v", "error", "-y", ...inputs, "-pix_fmt", "yuv420p", ...codecs.split(" "), file]);
};

export const decode = async (url, output) => {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-xerror", "-i", url, ...output, "-"], { encoding: "buffer" });
  return stdout;
};

/** Checks that `url` decodes to exactly the frames of video `number` from `first` up to, but not including, `end`. */
export const assertFrames = async (url, number, first, end) => {
  const output = ["-vf", `scale=${BITS}:2:flags=area,format=gray`, "-fps_mode", "passthrough", "-f", "rawvideo"];
  const pixels = await decode(url, output);
  const row = (index) =>
    pixels.subarray(index * BITS, (index + 1) * BITS).reduce((sum, luma, bit) => sum + ((luma >> 7) << bit), 0);
  assert.equal(pixels.length / (2 * BITS), end - first, `frames in ${url} of video ${number}`);
  for (let at = 0; at < end - first; at += 1)
    assert.deepEqual([row(2 * at), row(2 * at + 1)], [first + at, number], `frame ${first + at} in ${url}`);
};

/** Checks that each rendition has exactly the frames of video `number`, in order, and that the audio has no gap. */
export const assertExactFrames = async (baseUrl, video, number, seconds) => {
  const playlist = new URL(video.hls_url, baseUrl);
  assert.ok(video.renditions.length > 0);
  for (const { name } of video.renditions)
    await assertFrames(new URL(`${name}/media.m3u8`, playlist).href, number, 0, seconds * FRAME_RATE);

  const samples = await decode(playlist.href, ["-map", "0:a:0", "-ac", "1", "-ar", "8000", "-f", "s8"]);
  // AAC adds up to a few frames of priming and padding, so the ends are only checked roughly.
  const margin = 800;
  assert.ok(Math.abs(samples.length - seconds * 8000) < margin, `video ${number} has ${samples.length} audio samples`);
  for (let at = margin; at < samples.length - margin; at += 80) {
    const hasTone = samples.subarray(at, at + 80).some((sample) => sample > 4 && sample < 128);
    assert.ok(hasTone, `the audio of video ${number} is silent at ${at / 8} ms`);
  }
};
