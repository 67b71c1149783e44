// The usual script for a finished shot: oiiotool applies the view to every frame, and then ffmpeg encodes them.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { removeFolder, run, temporaryFolder } from "../../tests/support/process.mjs";
import { cpuSeconds } from "./process-usage.mjs";
import { FIRST, FPS, OIIOTOOL, SHOT, SIZES, VIEWS } from "./sequence-sources.mjs";
import { encoder, RENDITIONS } from "./tuned-ffmpeg.mjs";

/** Where the worker's x264 settings for a sequence differ from the copy in tuned-ffmpeg.mjs. */
const SEQUENCE_X264 = `keyint=${FPS}:rc-lookahead=16`;
const LARGE_X264 = "fast-pskip=0:dct-decimate=1";
const HLS = "-f hls -hls_time 1 -hls_playlist_type vod -hls_segment_type fmp4".split(" ");

/** Converts the frames in parallel, without their alpha channel, to uncompressed TIFF, which is faster than PPM. */
function convert(folder, count, { size, view }, top, output) {
  // ACES 2.0 is so slow that resizing first takes a third of the time. For the other sources, ffmpeg resizes faster.
  const resizesFirst = view === "aces2" && SIZES[size][0] >= 2 * top.width;
  return run(OIIOTOOL, [
    ...["--parallel-frames", "--frames", `${FIRST}-${FIRST + count - 1}`, "-i:ch=R,G,B", join(folder, `${SHOT}.#.exr`)],
    ...(resizesFirst ? ["--resize:filter=triangle", `${top.width}x${top.height}`] : []),
    ...[`--ociodisplay:from=${VIEWS[view].space}`, "sRGB - Display", VIEWS[view].ocio],
    ...["-d", "uint8", "--compression", "none", "-o", join(output, "#.tif")],
  ]);
}

/** Encodes all renditions in one run, each scaled from the one above. */
function encode(folder, resolutions) {
  const cascade = resolutions.map(({ width, height }, at) => {
    const input = at === 0 ? "[0:v]" : `[next${at - 1}]`;
    const outputs = at === resolutions.length - 1 ? `[v${at}]` : `,split[v${at}][next${at}]`;
    return `${input}scale=${width}:${height}:out_color_matrix=bt709,format=yuv420p${outputs}`;
  });
  const videos = RENDITIONS.flatMap((rendition, at) => {
    const x264 = [rendition.x264, SEQUENCE_X264, ...(at === 0 ? [LARGE_X264] : [])].join(":");
    mkdirSync(join(folder, rendition.name));
    return ["-map", `[v${at}]`, ...encoder({ ...rendition, x264 }), ...HLS, join(folder, rendition.name, "media.m3u8")];
  });
  const input = ["-framerate", `${FPS}`, "-start_number", `${FIRST}`, "-i", join(folder, "%04d.tif")];
  return run("ffmpeg", ["-v", "error", ...input, "-filter_complex", cascade.join(";"), ...videos]);
}

/** Renders the shot in `folder` at the four `resolutions` of the default ladder. Returns the times in seconds. */
export async function renderWithPeer(folder, count, source, resolutions) {
  if (resolutions.length !== RENDITIONS.length) throw new Error(`the shot has ${resolutions.length} renditions`);
  const output = temporaryFolder("peer");
  const [start, cpuBefore] = [performance.now(), cpuSeconds(process.pid)];
  await convert(folder, count, source, resolutions[0], output);
  const oiiotool = (performance.now() - start) / 1000;
  await encode(output, resolutions);
  const times = { wall: (performance.now() - start) / 1000, cpu: cpuSeconds(process.pid) - cpuBefore, oiiotool };
  removeFolder(output);
  return times;
}
