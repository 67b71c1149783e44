// The ffmpeg commands that rendering is compared with. A ladder has one decode, each rendition scaled from the one
// above, and Reelmesh's x264 settings. They are a copy, so that the baseline stays the same when Reelmesh's change.

import { mkdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { run } from "../../tests/support/process.mjs";
import { sum } from "../../tests/support/statistics.mjs";

const X264 =
  "mbtree=1:rc-lookahead=20:b-adapt=0:partitions=i8x8:vbv-init=0.4:scenecut=0:aq-mode=2:aq-strength=0.7:" +
  "deblock=1,1:deadzone-inter=16:deadzone-intra=11:dct-decimate=0:open-gop=0";
export const RENDITIONS = [
  { name: "1080p", size: "1920:1080", crf: 21, maxKbps: 4850, x264: "bframes=2:b-pyramid=none:subme=1" },
  { name: "720p", size: "1280:720", crf: 19, maxKbps: 2632, x264: "bframes=2:b-pyramid=none" },
  { name: "480p", size: "852:480", crf: 19, maxKbps: 1410, x264: "bframes=2:b-pyramid=none" },
  { name: "360p", size: "640:360", crf: 18, maxKbps: 720, x264: "bframes=3:subme=2" },
];
/** Two seconds of the sources, which all have 30 frames per second. */
const GOP_FRAMES = 60;
const AUDIO = "-map 0:a -c:a aac -b:a 128k".split(" ");
const HLS = "-f hls -hls_time 6 -hls_playlist_type vod -hls_segment_type fmp4".split(" ");
const DISCARD = ["-f", "null", "-"];

const CASCADE = RENDITIONS.map(({ size }, at) => {
  const input = at === 0 ? "[0:v]" : `[next${at - 1}]`;
  const outputs = at === RENDITIONS.length - 1 ? `[v${at}]` : `,split[v${at}][next${at}]`;
  return `${input}scale=${size},format=yuv420p${outputs}`;
}).join(";");

// Scaling the proxy from the top rendition is the cheapest way, although that has only 8 bits and 4:2:0.
const CASCADE_WITH_PROXY = `${CASCADE.replace("split[v0]", "split=3[top][v0]")};[top]scale=960:540,format=yuv422p[proxy]`;
const PROXY = "-map [proxy] -map 0:a -c:v dnxhd -profile:v dnxhr_lb -c:a pcm_s16le".split(" ");

/** Runs ffmpeg on `source`, and returns its wall time and CPU time in seconds. */
async function timed(source, outputs, inputOptions = []) {
  const start = performance.now();
  const { stderr } = await run("ffmpeg", ["-nostats", "-benchmark", "-y", ...inputOptions, "-i", source, ...outputs]);
  const [, user, system] = stderr.match(/bench: utime=([\d.]+)s stime=([\d.]+)s/);
  return { wall: (performance.now() - start) / 1000, cpu: Number(user) + Number(system) };
}

// ffmpeg chooses the number of threads. With one per encoder, as in Reelmesh, version 5.1 would leave cores idle.
export const encoder = ({ crf, maxKbps, x264 }) => [
  ...`-c:v libx264 -preset superfast -profile:v high -crf ${crf} -g ${GOP_FRAMES}`.split(" "),
  ...`-maxrate ${maxKbps}k -bufsize ${2 * maxKbps}k -x264-params ${X264}:${x264}`.split(" "),
];

const playlistIn = (folder) => (name) => {
  mkdirSync(join(folder, name), { recursive: true });
  return join(folder, name, "media.m3u8");
};

/** Like `render`, for the smallest rendition alone. */
export function renderSmallest(source, folder) {
  const [smallest, playlist] = [RENDITIONS.at(-1), playlistIn(folder)];
  const video = ["-map", "0:v", "-vf", `scale=${smallest.size},format=yuv420p`, ...encoder(smallest)];
  return timed(source, [...video, ...HLS, playlist(smallest.name), ...AUDIO, ...HLS, playlist("audio")]);
}

/**
 * Renders `source` as HLS into `folder`, and `withProxy` also as a DNxHR LB proxy from the same decode. Returns the
 * times, and the playlist of each rendition as `files`.
 */
export async function render(source, folder, { withProxy = false } = {}) {
  const playlist = playlistIn(folder);
  const files = RENDITIONS.map(({ name }) => playlist(name));
  const videos = RENDITIONS.flatMap((rendition, at) => ["-map", `[v${at}]`, ...encoder(rendition), ...HLS, files[at]]);
  const [graph, proxy] = withProxy ? [CASCADE_WITH_PROXY, [...PROXY, join(folder, "proxy.mov")]] : [CASCADE, []];
  const audio = [...AUDIO, ...HLS, playlist("audio")];
  const times = await timed(source, ["-filter_complex", graph, ...videos, ...audio, ...proxy]);
  return { ...times, files };
}

/**
 * Estimates the wall time of decoding and x264 alone, spread over all cores. x264's share is the CPU time of
 * `rendered`, a result of `render`, minus that of the same command without video encoders.
 */
export async function floor(source, rendered) {
  const decoded = await timed(source, ["-map", "0:v", ...DISCARD]);
  const videos = RENDITIONS.flatMap((_, at) => ["-map", `[v${at}]`, ...DISCARD]);
  const scaled = await timed(source, ["-filter_complex", CASCADE, ...videos, ...AUDIO, ...DISCARD]);
  return (decoded.cpu + rendered.cpu - scaled.cpu) / availableParallelism();
}

/** Like `floor`, for the smallest rendition alone. */
export async function lazyFloor(source) {
  const smallest = RENDITIONS.at(-1);
  const scale = ["-map", "0:v", "-vf", `scale=${smallest.size},format=yuv420p`];
  const decoded = await timed(source, ["-map", "0:v", ...DISCARD]);
  const scaled = await timed(source, [...scale, ...DISCARD]);
  const encoded = await timed(source, [...scale, ...encoder(smallest), ...DISCARD]);
  return (decoded.cpu + encoded.cpu - scaled.cpu) / availableParallelism();
}

/** Runs one single-threaded ffmpeg per core, each on a slice of `range`. `outputs` gets the number of the slice. */
async function inSlices(source, { first, frames, rate }, outputs) {
  const cores = availableParallelism();
  const edge = (slice) => first + Math.round((frames * slice) / cores);
  const start = performance.now();
  const slices = Array.from({ length: cores }, (_, slice) => {
    const input = `-filter_threads 1 -threads 1 -ss ${edge(slice) / rate}`.split(" ");
    const output = `-an -threads 1 -frames:v ${edge(slice + 1) - edge(slice)}`.split(" ");
    return timed(source, [...output, ...outputs(slice)], input);
  });
  const cpu = sum((await Promise.all(slices)).map(({ cpu }) => cpu));
  return { wall: (performance.now() - start) / 1000, cpu };
}

/** The times of libavcodec's decoding alone, on all cores. */
export const decodeInSlices = (source, range) => inSlices(source, range, () => DISCARD);

/** Encodes `range` in slices with the options `video`, and joins them and the audio in `folder`. Returns the times. */
export async function encodeInSlices(source, range, folder, { video, audio }) {
  const names = Array.from({ length: availableParallelism() }, (_, slice) => `${slice}.mov`);
  const list = join(folder, "slices.txt");
  writeFileSync(list, names.map((name) => `file ${name}\n`).join(""));
  const encoded = await inSlices(source, range, (slice) => [...video, join(folder, names[slice])]);

  const audioInput = ["-ss", `${range.first / range.rate}`, "-t", `${range.frames / range.rate}`, "-i", source];
  const streams = `-map 0:v -map 1:a -c:v copy -c:a ${audio}`.split(" ");
  const joined = await timed(list, [...audioInput, ...streams, join(folder, "joined.mov")], ["-f", "concat"]);
  return { wall: encoded.wall + joined.wall, cpu: encoded.cpu + joined.cpu };
}
