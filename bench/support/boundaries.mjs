// Measures the drop in quality at the boundaries between pieces, for `bench/scripts/media/quality.mjs`.
//
// The sources need more than the smallest rendition's bit rate, and are equally complex throughout. So any drop is
// caused by the encoder.

import { join } from "node:path";
import { fetchJson } from "../../tests/support/api.mjs";
import { downloadRendition, RUNGS } from "../../tests/support/ladder.mjs";
import { run } from "../../tests/support/process.mjs";
import { mean } from "../../tests/support/statistics.mjs";

const RUNG = RUNGS.at(-1);
const FPS = 25;
const SECONDS = 36;
/** The frames that are compared on each side of a boundary. */
const WINDOW_FRAMES = 2 * FPS;
const TEXTURE =
  `nullsrc=s=400x400:r=${FPS},trim=end_frame=1,format=yuv420p,geq=lum='random(1)*255':cb=128:cr=128,` +
  `scale=960:960,loop=-1:1,setpts=N/${FPS}/TB`;
const SOURCES = {
  turning: `${TEXTURE},rotate=t/20:ow=640:oh=360`,
  panning: `${TEXTURE},crop=640:360:'160+160*sin(t/2)':200,noise=alls=5:allf=t`,
  grain: `${TEXTURE},trim=end_frame=1,gblur=sigma=8,crop=640:360,loop=-1:1,setpts=N/${FPS}/TB,noise=alls=14:allf=t`,
};

/** The luma PSNR of each frame of `file`. */
const psnrs = async (file, source) => {
  const numbered = `settb=1/${FPS},setpts=N`;
  const filter = `[0:v]${numbered}[a];[1:v]${numbered}[b];[a][b]psnr=stats_file=-`;
  const { stdout } = await run("ffmpeg", ["-i", file, "-i", source, "-filter_complex", filter, "-f", "null", "-"]);
  return [...stdout.matchAll(/psnr_y:([0-9.]+)/g)].map(([, value]) => Number(value));
};

/** The first frame and the bit rate of each segment. Every piece starts with a segment. */
const segments = async (url) => {
  const playlistUrl = new URL(`${RUNG.name}/media.m3u8`, url);
  const playlist = await (await fetch(playlistUrl)).text();
  const found = [];
  let start = 0;
  for (const [, seconds, name] of playlist.matchAll(/#EXTINF:([0-9.]+),.*\n(?:#.*\n)*(.+)/g)) {
    const { byteLength } = await (await fetch(new URL(name, playlistUrl))).arrayBuffer();
    found.push({ start, kbps: (byteLength * 8) / seconds / 1000 });
    start += Math.round(seconds * FPS);
  }
  return found;
};

/** Renders each source on `node`, and prints its worst boundary. */
export const showBoundaries = async (node) => {
  console.log(`Luma PSNR of ${RUNG.name}, and its largest drop from the 2 s before a segment to its first 2 s`);
  for (const [name, graph] of Object.entries(SOURCES)) {
    const [source, file] = [`${name}.mp4`, "ours.mp4"].map((it) => join(node.folder, it));
    const encoder = `-t ${SECONDS} -c:v libx264 -preset ultrafast -qp 4 -g ${WINDOW_FRAMES}`.split(" ");
    await run("ffmpeg", ["-f", "lavfi", "-i", graph, ...encoder, source]);
    await run(node.program, ["upload", "--wait", "--server", node.url, source]);
    const [video] = (await fetchJson(`${node.url}/api/v1/videos?sort=-created_at`)).items;
    const url = new URL(video.hls_url, node.url);

    const kbps = ((await downloadRendition(url, RUNG.name, file)) * 8) / SECONDS / 1000;
    const [frames, all] = [await psnrs(file, source), await segments(url)];
    const from = (start) => mean(frames.slice(start, start + WINDOW_FRAMES));
    const drop = Math.max(...all.slice(1).map(({ start }) => from(start - WINDOW_FRAMES) - from(start)));
    const peak = Math.max(...all.map((segment) => segment.kbps));
    const rates = `${kbps.toFixed(0)} kbit/s, peak ${peak.toFixed(0)}`;
    console.log(`  ${name.padEnd(10)} ${mean(frames).toFixed(2)} dB, drop ${drop.toFixed(2)} dB, ${rates}`);
  }
  console.log(`  goal: a drop of at most 1 dB, and a peak of at most ${RUNG.kbps} kbit/s`);
};
