// Reads the burnt-in frame numbers, the timecode and the audio of a review file, with tesseract and ffmpeg.

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decode } from "../farm/frames.mjs";
import { run, temporaryFolder } from "../process.mjs";

const SAMPLE_RATE = 48_000;
/** The bottom right corner, enlarged and as dark text on a light background, which tesseract reads best. */
const CORNER = "crop=iw/8:ih/10:iw-ow:ih-oh,format=gray,negate,scale=-1:200:flags=lanczos";

/** The digits in the bottom right corner of each frame, as text. */
export async function readBurnIns(file) {
  const folder = temporaryFolder("ocr");
  await run("ffmpeg", ["-v", "error", "-i", file, "-vf", CORNER, "-fps_mode", "passthrough", join(folder, "%06d.png")]);
  const images = readdirSync(folder).sort();
  writeFileSync(join(folder, "images.txt"), `${images.join("\n")}\n`);
  const words = ["images.txt", "stdout", "--psm", "7", "-c", "tessedit_char_whitelist=0123456789"];
  // Its threads busy-wait, which makes it many times slower on a loaded machine.
  const { stdout } = await run("tesseract", words, { cwd: folder, env: { ...process.env, OMP_THREAD_LIMIT: "1" } });
  return stdout.split("\f", images.length).map((page) => page.trim());
}

export async function startTimecode(file) {
  const words = ["-v", "error", "-select_streams", "v", "-show_entries", "stream_tags=timecode", "-of", "json", file];
  return JSON.parse((await run("ffprobe", words)).stdout).streams[0].tags?.timecode;
}

/** Writes a WAV file that is silent until `onsetMs`, and then has a tone. */
export async function makeWav(file, onsetMs, seconds) {
  const tone = `aevalsrc='gte(t,${onsetMs / 1000})*sin(2*PI*1000*t)/2':d=${seconds}:s=${SAMPLE_RATE}`;
  await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", tone, file]);
}

/** The time in milliseconds at which the tone of `makeWav` starts in a file; negative if the file is silent. */
export async function toneOnsetMs(file) {
  const bytes = await decode(file, ["-map", "0:a:0", "-ac", "1", "-ar", `${SAMPLE_RATE}`, "-f", "f32le"]);
  const samples = new Float32Array(new Uint8Array(bytes).buffer);
  return (samples.findIndex((sample) => Math.abs(sample) > 0.15) * 1000) / SAMPLE_RATE;
}
