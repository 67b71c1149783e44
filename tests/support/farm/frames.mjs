// Videos in which every frame shows its own number, and a check of their renditions, frame by frame.

import assert from "node:assert/strict";
import { run } from "../process.mjs";

const FRAME_RATE = 25;
/** The upper half of a frame is its number in black and white bars, and the lower half is the video's number. */
const BITS = 16;

/** Writes video `number`, with a tone as its audio. */
export const makeNumberedVideo = async (file, number, seconds) => {
  const bars = `geq=lum='255*mod(floor(if(Y,${number},N)/pow(2,X)),2)'`;
  const enlarge = "scale=320:180:flags=neighbor,setsar=1";
  const frames = `color=s=${BITS}x2:r=${FRAME_RATE}:d=${seconds},format=gray,${bars},${enlarge}`;
  const inputs = ["-f", "lavfi", "-i", frames, "-f", "lavfi", "-i", `sine=d=${seconds}:r=48000`];
  const codecs = ["-c:v", "libx264", "-preset", "ultrafast", "-g", "25", "-pix_fmt", "yuv420p", "-c:a", "aac"];
  await run("ffmpeg", ["-v", "error", "-y", ...inputs, ...codecs, file]);
};

const decode = async (url, output) => {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-xerror", "-i", url, ...output, "-"], { encoding: "buffer" });
  return stdout;
};

/** Checks that each rendition has exactly the frames of video `number`, in order, and that the audio has no gap. */
export const assertExactFrames = async (baseUrl, video, number, seconds) => {
  const playlist = new URL(video.hls_url, baseUrl);
  assert.ok(video.renditions.length > 0);
  for (const { name } of video.renditions) {
    const output = ["-vf", `scale=${BITS}:2:flags=area,format=gray`, "-fps_mode", "passthrough", "-f", "rawvideo"];
    const pixels = await decode(new URL(`${name}/media.m3u8`, playlist).href, output);
    const row = (index) =>
      pixels.subarray(index * BITS, (index + 1) * BITS).reduce((sum, luma, bit) => sum + ((luma >> 7) << bit), 0);
    assert.equal(pixels.length / (2 * BITS), seconds * FRAME_RATE, `frames in ${name} of video ${number}`);
    for (let frame = 0; frame < seconds * FRAME_RATE; frame += 1)
      assert.deepEqual([row(2 * frame), row(2 * frame + 1)], [frame, number], `frame ${frame} in ${name}`);
  }

  const samples = await decode(playlist.href, ["-map", "0:a:0", "-ac", "1", "-ar", "8000", "-f", "s8"]);
  // AAC adds up to a few frames of priming and padding, so the ends are only checked roughly.
  const margin = 800;
  assert.ok(Math.abs(samples.length - seconds * 8000) < margin, `video ${number} has ${samples.length} audio samples`);
  for (let at = margin; at < samples.length - margin; at += 80) {
    const hasTone = samples.subarray(at, at + 80).some((sample) => sample > 4 && sample < 128);
    assert.ok(hasTone, `the audio of video ${number} is silent at ${at / 8} ms`);
  }
};
