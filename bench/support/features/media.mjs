// The generated videos, and the commands that several tables of rows share. All videos have 25 frames per second.

import { input } from "./shell.mjs";

export const API = '"$REELMESH_URL"/api/v1';
export const CURL = "curl --silent --show-error --fail";
/** Reelmesh hashes and syncs every file that it saves, so the peers do too. */
export const SAVE = "find out -type f -exec b3sum {} + >/dev/null; sync";
/** The check that the video `file` shows `count` frames. An edit list flags the frames that it hides with D. */
export const hasFrames = (file, count) => [
  `ffprobe -v error -select_streams v:0 -show_entries packet=flags -of default=nw=1:nk=1 ${file} | grep -vc D`,
  count,
];
export const hasFiles = (pattern, count) => [`find out -type f -size +0 -name '${pattern}' | wc -l`, count];

const BT709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709";
const HLG = "-colorspace bt2020nc -color_primaries bt2020 -color_trc arib-std-b67";
const X264 = "-pix_fmt yuv420p -c:v libx264 -preset veryfast -bf 2 -sc_threshold 0";
const X265 = "-pix_fmt yuv420p10le -c:v libx265 -preset ultrafast -b:v 10M -tag:v hvc1";
const HEVC = `${X265} -x265-params open-gop=0:scenecut=0:log-level=error`;
const XDCAM = "-pix_fmt yuv422p -c:v mpeg2video -b:v 50M -g 12 -bf 2 -flags +ildct+ilme -top 1";

/** Each format's extension, size, encoder, and the frames that are encoded. A longer video repeats those. */
const FORMATS = {
  h264: ["mp4", "1920x1080", `${X264} -b:v 14M -maxrate 14M -bufsize 3M ${BT709}`, 50],
  "720p": ["mp4", "1280x720", `${X264} -b:v 8M ${BT709}`, 50],
  "360p": ["mp4", "640x360", `${X264} -b:v 2M ${BT709}`, 25],
  tiny: ["mp4", "128x72", X264, 25],
  hevc10: ["mp4", "1920x1080", `${HEVC} ${BT709}`, 50],
  hlg: ["mp4", "1920x1080", `${HEVC} ${HLG}`, 60],
  prores: ["mov", "1920x1080", `-pix_fmt yuv422p10le -c:v prores_aw -profile:v 2 ${BT709}`, 50],
  "prores-hq": ["mxf", "1920x1080", `-pix_fmt yuv422p10le -c:v prores_aw -profile:v 3 ${BT709}`, 50],
  xdcam: ["mxf", "1920x1080", `${XDCAM} ${BT709}`, 150],
};

/** A video of upscaled animation with noise and stereo audio, whose timecode starts at 01:00:00:00. */
export function video(format, frames) {
  const [extension, size, encoder, loopFrames] = FORMATS[format];
  const count = Math.min(frames, loopFrames);
  const filter = `setpts=N/25/TB,scale=${size}:flags=lanczos,noise=alls=5:allf=t,setsar=1`;
  const encode = `-ss 26 -i "$ROOT/target/footage/bunny.mp4" -an -vf ${filter} -r 25 -g ${count} ${encoder}`;
  const loop = input(`${format}-loop-${count}.${extension}`, `ffmpeg ${encode} -frames:v ${count} "$OUT"`);

  const audio = `-f lavfi -i anoisesrc=r=48000:c=pink:seed=1:d=${frames / 25} -ac 2`;
  const codecs = `-c:v copy -r 25 -c:a ${extension === "mp4" ? "aac" : "pcm_s24le"} -timecode 01:00:00:00`;
  const join = `-stream_loop ${Math.ceil(frames / count) - 1} -i ${loop} ${audio} ${codecs} -t ${frames / 25}`;
  return input(`${format}-${frames}.${extension}`, `ffmpeg ${join} "$OUT"`);
}

/** The name that an uploaded input has in the library. */
export const nameOf = (path) => path.slice("in/".length);
