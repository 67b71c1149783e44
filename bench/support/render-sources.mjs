// The sources of the rendering benchmarks. Each is made from the footage of `tests/support/footage.sh` when it is
// first needed. The 4K ones are upscaled and given sensor noise, and the longer ones repeat a short one.

import { existsSync, renameSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { run } from "../../tests/support/process.mjs";

const BT709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709";
const uhd = (format, codec) => (clip) => [
  ...["-i", clip, "-t", "6", "-vf", `scale=3840:2160:flags=lanczos,noise=alls=5:allf=t,format=${format}`],
  ...`${codec} ${BT709} -c:a copy`.split(" "),
];
const repeated = (name) => async (clip) => [
  ...["-stream_loop", "9", "-i", await sourceFile(name, clip), "-i", clip],
  ..."-map 0:v -map 1:a -c copy".split(" "),
];

const X264 = "-c:v libx264 -preset veryfast -b:v 14M -maxrate 20M -bufsize 28M -g 60 -bf 2";
const X265 =
  "-c:v libx265 -preset ultrafast -b:v 50M -x265-params frame-threads=1:keyint=60:open-gop=0:log-level=error -tag:v hvc1";

/**
 * `target` is the highest acceptable ratio to ffmpeg's time, and `lazyTarget` the same with `render.lazy = "always"`.
 * `proxyTarget` is that for the renditions and a proxy together. `make` returns ffmpeg's arguments.
 */
const H264 = { title: "H.264 1080p30, 14 Mbit/s", target: 1, lazyTarget: 0.25, extension: "mp4" };
const PRORES = { title: "ProRes 422 2160p30", target: 0.55, extension: "mov" };
const HEVC = { title: "HEVC 10-bit 2160p30, 50 Mbit/s", target: 1, extension: "mp4" };

export const SOURCES = {
  h264: { ...H264, proxyTarget: 1, make: (clip) => ["-i", clip, ...`-t 24 ${X264} ${BT709} -c:a copy`.split(" ")] },
  prores: { ...PRORES, make: uhd("yuv422p10le", "-c:v prores_aw -profile:v 2") },
  hevc: { ...HEVC, proxyTarget: 1, make: uhd("yuv420p10le", X265) },
  "h264-60": H264,
  "prores-60": { ...PRORES, make: repeated("prores") },
  "hevc-60": { ...HEVC, make: repeated("hevc") },
};

/** Returns the path of the source `name`, which is kept beside `clip`. */
export async function sourceFile(name, clip) {
  const { make, extension } = SOURCES[name];
  if (!make) return clip;
  return cached(join(dirname(clip), `render-${name}.${extension}`), () => make(clip));
}

async function cached(file, make) {
  if (!existsSync(file)) {
    console.log(`Building ${file}`);
    const part = `${file}.part${extname(file)}`;
    await run("ffmpeg", ["-v", "error", "-y", ...(await make()), "-movflags", "+faststart", part]);
    renameSync(part, file);
  }
  return file;
}

/** A camera source repeats its first two seconds, because encoding UHD is slow. */
const LOOP_SECONDS = 2;
const grainy = (size) => `trim=start_frame=280,scale=${size}:flags=lanczos,noise=alls=5:allf=t`;
/** Small frames side by side, with more detail than the ProRes decoder accepts for half size. */
const SHARP = "scale=320:136:flags=lanczos,unsharp=5:5:1.5,tile=12x16:overlap=191,crop=3840:2160,noise=alls=5:allf=t";
const HANDS = "crop=320:180:320:140,scale=960:540:flags=lanczos,tile=4x4:overlap=15,noise=alls=3:allf=t";
const still = (size, filters) => `trim=end_frame=1,scale=${size},${filters},loop=-1:1`;
/** Its frequency rises from zero in the centre to the Nyquist frequency at the left and right edges. */
const zonePlate = (amplitude) =>
  still("3840:2160", `format=yuv422p10le,geq='512.5+${amplitude}*cos(PI*(pow(X-W/2,2)+pow(Y-H/2,2))/W)':512:512`);
const PATCHES = "format=gbrp,geq=r='mod(37*X+101*Y,256)':g='mod(11*X*X+59*Y,256)':b='mod(83*X+7*Y*Y,256)'";
const CHART = still("40:23", `${PATCHES},scale=96*iw:96*ih:flags=neighbor:out_color_matrix=bt709,crop=3840:2160:0:0`);

const PRORES_HQ = "-pix_fmt yuv422p10le -c:v prores_aw -profile:v 3";
const hevc = (mbps, gop) =>
  `-pix_fmt yuv420p10le -c:v libx265 -preset ultrafast -b:v ${mbps}M -maxrate ${mbps}M -bufsize ${mbps / 4}M ` +
  `-tag:v hvc1 -x265-params keyint=${gop}:scenecut=0:open-gop=0:log-level=error`;
const XAVC =
  "-pix_fmt yuv422p10le -c:v libx264 -preset superfast -tag:v avc1 -g 1 -slices 8 -b:v 320M -maxrate 320M -bufsize 26M";

const camera = (title, codec, fields) => ({ title, codec, image: grainy("3840:2160"), rate: 25, ...fields });

/** The sources of `proxies.mjs`. `image` is the filters that make one from its `footage`. */
export const CAMERA_SOURCES = {
  prores: camera("UHD ProRes HQ", PRORES_HQ),
  hevc: camera("UHD 10-bit HEVC", hevc(120, 25)),
  xavc: camera("UHD XAVC Intra", XAVC),
  dnxhr: camera("UHD DNxHR HQX", "-pix_fmt yuv422p10le -c:v dnxhd -profile:v dnxhr_hqx"),
  sharp: camera("sharp UHD ProRes HQ", PRORES_HQ, { footage: "bikes.mp4", image: SHARP }),
  "h264-hd": camera("1080p H.264", `-pix_fmt yuv420p ${X264}`, { image: grainy("1920:1080") }),
  "hevc-hd": camera("1080p 10-bit HEVC", hevc(10, 50), { image: grainy("1920:1080") }),
  "6k": camera("6K ProRes HQ", PRORES_HQ, { image: grainy("6144:3456") }),
  dci: camera("DCI 4K ProRes HQ", PRORES_HQ, { image: grainy("4096:2160") }),
  4444: camera("UHD ProRes 4444", "-pix_fmt yuv444p10le -c:v prores_aw -profile:v 4"),
  "50p": camera("UHD 10-bit HEVC, 50p", hevc(200, 50), { rate: 50 }),
  skin: camera("skin", PRORES_HQ, { footage: "cup.mp4", image: HANDS }),
  zones: camera("zone plate", PRORES_HQ, { image: zonePlate(400), amplitude: 400 }),
  // Unlike the one above, it has so little contrast that it is decoded at half size.
  "faint-zones": camera("faint zone plate", PRORES_HQ, { image: zonePlate(50), amplitude: 50 }),
  chart: camera("colour chart", PRORES_HQ, { image: CHART }),
};

/** Returns the path of `seconds` of the camera source `name`, which is kept in the `folder` of the footage. */
export function cameraFile(name, folder, seconds) {
  const { footage = "bunny.mp4", image, rate, codec } = CAMERA_SOURCES[name];
  const tone = ["-f", "lavfi", "-i", "sine=sample_rate=48000"];
  // Without `-strict`, ffmpeg would tag 10-bit 4:2:2 H.264 as AVC-Intra, and leave out its parameter sets.
  const streams = `-map 0:v -map 1:a -ac 2 -c:a pcm_s24le -strict unofficial -t ${seconds}`.split(" ");

  return cached(join(folder, `camera-${name}-${seconds}s.mov`), async () => {
    if (seconds > LOOP_SECONDS) {
      const loop = await cameraFile(name, folder, LOOP_SECONDS);
      return ["-stream_loop", `${seconds / LOOP_SECONDS - 1}`, "-i", loop, ...tone, ...streams, "-c:v", "copy"];
    }
    const video = ["-vf", `${image},setsar=1,settb=1/${rate},setpts=N`, ...`-r ${rate} ${codec} ${BT709}`.split(" ")];
    return ["-i", join(folder, footage), ...tone, ...streams, ...video];
  });
}
