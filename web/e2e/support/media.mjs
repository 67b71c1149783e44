// Generates small test files with FFmpeg.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { seeded } from "../../../tests/support/chance.mjs";
import { run } from "../../../tests/support/process.mjs";

const ffmpeg = (...args) => run("ffmpeg", ["-v", "error", "-y", ...args]);
const words = (text) => text.split(" ");
const M2TS_PACKET_BYTES = 192;
const SPEECH_RATE = 16_000;
const SPEECH_INPUT = words(`-f s16le -ar ${SPEECH_RATE} -ac 1 -i`);

/**
 * Makes a video at 25 frames per second. `tracks` has a label for each audio track. `speech` is a file from `makeSpeech`
 * to use as audio instead, from its second second on. `metadata` has QuickTime keys.
 */
export async function makeVideo(file, options = {}) {
  const {
    seconds = 8,
    size = "320x180",
    timecode = "01:00:00:00",
    tracks = [],
    speech,
    metadata = {},
  } = options;
  const inputs = words(`-f lavfi -i testsrc2=s=${size}:r=25:d=${seconds}`);
  const output = words(`-map 0 -t ${seconds} -timecode ${timecode} -c:v libx264 -preset ultrafast -g 25`);
  output.push(...words("-pix_fmt yuv420p -colorspace bt709 -color_primaries bt709 -color_trc bt709"));
  for (const [index, label] of tracks.entries()) {
    inputs.push(...words(`-f lavfi -i sine=f=${220 * (index + 1)}:r=48000`));
    output.push("-map", `${index + 1}`, `-metadata:s:a:${index}`, `title=${label}`);
    output.push(`-metadata:s:a:${index}`, `handler_name=${label}`);
  }
  if (speech) {
    inputs.push("-ss", "1", ...SPEECH_INPUT, speech);
    output.push(...words("-map 1 -ar 48000"));
  }
  // The title makes each file unique, so that the node doesn't report duplicates.
  for (const [key, value] of Object.entries({ title: basename(file), ...metadata }))
    output.push("-metadata", `${key}=${value}`);
  await ffmpeg(...inputs, ...output, "-movflags", "use_metadata_tags+faststart", file);
  return file;
}

/** Makes half a second of DNxHR HQX, which is 10-bit 4:2:2. */
export async function makeMaster(file) {
  const input = words("-f lavfi -i testsrc2=s=320x180:r=25:d=0.48");
  await ffmpeg(...input, ...words("-c:v dnxhd -profile:v dnxhr_hqx -pix_fmt yuv422p10le"), file);
  return file;
}

/** Makes a second of 10-bit vertical stripes with the code values `lumas`. `tags` are options of FFmpeg's `setparams`. */
export async function makeStripes(file, lumas, [cb, cr], tags) {
  const luma = lumas.map((code, at) => `${code}*eq(floor(X*${lumas.length}/W),${at})`).join("+");
  const filters = `format=yuv422p10le,geq=lum='${luma}':cb=${cb}:cr=${cr},setparams=${tags},loop=24:1`;
  await ffmpeg(...words(`-f lavfi -i color=s=320x180:d=0.04 -vf ${filters} -c:v libx264 -qp 0`), file);
  return file;
}

/** Repeats a video for `seconds` without encoding it, and adds silent audio. */
export async function makeLoop(file, video, seconds) {
  const silence = `${file}.aac`;
  await ffmpeg(...words("-f lavfi -i anullsrc=r=48000:cl=stereo -t 1"), silence);
  // ADTS frames have no timestamps, so copies join without gaps.
  writeFileSync(silence, Buffer.concat(Array(seconds).fill(readFileSync(silence))));
  const output = words(`-map 0:v -map 1 -c copy -t ${seconds} -movflags faststart`);
  await ffmpeg("-stream_loop", "-1", "-i", video, "-i", silence, ...output, file);
  return file;
}

/** Makes a still of `size`, such as "2400x1600". The file name's extension selects the format. */
export async function makeImage(file, size) {
  await ffmpeg(...words(`-f lavfi -i testsrc2=s=${size} -frames:v 1 -update 1`), file);
  return file;
}

/** Makes an animated GIF with 30 frames at 10 frames per second. */
export async function makeGif(file) {
  await ffmpeg(...words("-f lavfi -i testsrc2=s=160x90:r=10:d=3"), file);
  return file;
}

/** Makes a video whose audio continues for 0.3 s after the last frame, which causes a warning. */
export async function makeAudioTail(file) {
  const inputs = words("-f lavfi -i testsrc2=s=320x180:r=25:d=1 -f lavfi -i sine=r=48000:d=1.3");
  await ffmpeg(...inputs, ...words("-c:v libx264 -preset ultrafast -pix_fmt yuv420p -c:a pcm_s16le"), file);
  return file;
}

/** Makes an AVCHD card with one recording of 100 frames, which is split into two files between two packets. */
export async function makeSpannedCard(folder) {
  const whole = `${folder}.m2ts`;
  const inputs = words("-f lavfi -i testsrc2=s=320x180:r=25:d=4 -f lavfi -i sine=r=48000:d=4");
  const codecs = words("-c:v libx264 -preset ultrafast -g 12 -pix_fmt yuv420p -c:a ac3 -ac 2");
  await ffmpeg(...inputs, ...codecs, ...words("-f mpegts -mpegts_m2ts_mode 1"), whole);
  const data = readFileSync(whole);
  const cut = Math.floor(data.length / 2 / M2TS_PACKET_BYTES) * M2TS_PACKET_BYTES;
  const stream = `${folder}/PRIVATE/AVCHD/BDMV/STREAM`;
  mkdirSync(stream, { recursive: true });
  writeFileSync(`${stream}/00000.MTS`, data.subarray(0, cut));
  writeFileSync(`${stream}/00001.MTS`, data.subarray(cut));
  return folder;
}

/** Writes raw samples with the rhythm of speech, which audio sync can match by waveform. */
export function makeSpeech(file, seconds, seed) {
  const { random } = seeded(seed);
  const samples = new Int16Array(SPEECH_RATE * seconds);
  for (let start = 0; start < samples.length;) {
    const length = Math.floor(SPEECH_RATE * (0.06 + 0.2 * random()));
    const [pitch, loudness] = [90 + 200 * random(), 4000 + 9000 * random()];
    for (let index = 0; index < length && start + index < samples.length; index += 1) {
      const tone = Math.sin((2 * Math.PI * index * pitch) / SPEECH_RATE);
      samples[start + index] = loudness * Math.sin((Math.PI * index) / length) * (tone / 2 + random() - 0.5);
    }
    start += length + Math.floor(SPEECH_RATE * 0.1 * random());
  }
  writeFileSync(file, new Uint8Array(samples.buffer));
  return file;
}

/** Makes a Broadcast WAV file from the result of `makeSpeech`. Its timecode starts at a full hour. */
export async function makeRecording(file, speech, hour) {
  const timecode = words(`-write_bext 1 -metadata time_reference=${hour * 3600 * 48_000}`);
  await ffmpeg(...SPEECH_INPUT, speech, "-ar", "48000", ...timecode, file);
  return file;
}

/** A 2-point .cube LUT. `transform` maps [red, green, blue] and must be linear. */
export function makeCube(transform) {
  const corners = Array.from({ length: 8 }, (_, index) => [index & 1, (index >> 1) & 1, index >> 2]);
  return `LUT_3D_SIZE 2\n${corners.map((corner) => transform(corner).join(" ")).join("\n")}\n`;
}
