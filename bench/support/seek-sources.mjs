// Builds the one-hour sources of the seek benchmark, by looping real footage without re-encoding it.

import { existsSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../../tests/support/process.mjs";

export const DURATION_S = 3600;
const LOOP_S = 30;

const H264 = "-c:v libx264 -preset veryfast -g 60 -sc_threshold 0 -bf 2";
/** A closed GOP with two B-frames has 3n + 1 frames. */
const MPEG2 = "-c:v mpeg2video -g 61 -sc_threshold 1000000000 -bf 2 -flags +cgop -strict experimental";

/** The parts that are looped. */
const LOOPS = {
  "h264.mp4": (kbps) => `-an ${H264} -b:v ${kbps}k`,
  "mpeg2.mov": (kbps) => `-an ${MPEG2} -b:v ${kbps}k`,
  "audio.aac": () => "-vn -c:a aac -b:a 128k",
  "audio.wav": () => "-vn -c:a pcm_s16le",
};

export const FORMATS = {
  mp4: { title: "MP4 (H.264, AAC)", video: "h264.mp4", audio: "audio.aac" },
  mov: { title: "MOV (H.264, PCM)", video: "h264.mp4", audio: "audio.wav" },
  mxf: { title: "MXF (MPEG-2, PCM)", video: "mpeg2.mov", audio: "audio.wav" },
  ts: { title: "TS (H.264, AAC)", video: "h264.mp4", audio: "audio.aac" },
};

const ffmpeg = (...words) => run("ffmpeg", ["-v", "error", "-nostdin", "-y", ...words]);

/** Encodes the start of `clip`, and keeps the result beside it for later runs. */
async function loop(clip, name, kbps) {
  const file = join(dirname(clip), `seek-${kbps}-${name}`);
  if (!existsSync(file)) {
    const partial = join(dirname(clip), `seek-partial-${name}`);
    await ffmpeg("-i", clip, "-t", String(LOOP_S), ...LOOPS[name](kbps).split(" "), partial);
    renameSync(partial, file);
  }
  return file;
}

/** Writes an hour of `clip`, which is 1080p30 with audio, into `folder`. Returns the file. */
export async function makeSource(clip, format, kbps, folder) {
  const { video, audio } = FORMATS[format];
  const file = join(folder, `hour.${format}`);
  const loops = DURATION_S / LOOP_S;
  const audioLoop = await loop(clip, audio, kbps);
  // `-stream_loop` would leave a gap in the timestamps of AAC, whose files can simply be joined.
  const audioInput = audio.endsWith(".aac")
    ? ["-i", `concat:${Array(loops).fill(audioLoop).join("|")}`]
    : ["-stream_loop", "-1", "-i", audioLoop];
  await ffmpeg(
    ...["-stream_loop", String(loops - 1), "-i", await loop(clip, video, kbps)],
    ...["-t", String(DURATION_S), ...audioInput],
    ...["-map", "0:v", "-map", "1:a", "-c", "copy", file],
  );
  return file;
}
