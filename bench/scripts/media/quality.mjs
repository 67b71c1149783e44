// Compares the bits of the ladder with those of one bit rate for all videos, by SSIM and VMAF, over clips of different
// kinds. The figures do not depend on time or load, so one round is enough. It also measures the worst boundary between
// two pieces; `--only boundaries` measures nothing else.
//
//   node bench/scripts/media/quality.mjs PROGRAM FOLDER [--only NAME,NAME] [--ffmpeg PROGRAM]
//
// FOLDER has 1080p30 clips, as `quality-clips.sh` makes them. `--ffmpeg` is one with the filter libvmaf, which
// Debian's lacks; it only measures.
//
// The peer is ffmpeg with the scaling and the x264 settings of commit 464a10b, once at the bit rate of each rung, and
// once at a lower one. The bits that it needs for the quality of Reelmesh are interpolated between the two. Both are
// compared with the source, scaled to the size of the rung by Lanczos.
//
// @setup bench quality-clips
// @build release
// @args target/footage/kinds

import { readdirSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { downloadRendition, RUNGS } from "../../../tests/support/ladder.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run } from "../../../tests/support/process.mjs";
import { mean, sum } from "../../../tests/support/statistics.mjs";
import { showBoundaries } from "../../support/boundaries.mjs";

const usage = "quality.mjs PROGRAM FOLDER [--only NAME,NAME] [--ffmpeg PROGRAM]";
const [{ only, ffmpeg }, program, folder] = readArguments(usage, { only: "", ffmpeg: "target/vmaf/ffmpeg" });
const FIXED_RATE =
  "mbtree=1:rc-lookahead=20:b-adapt=0:partitions=i8x8:scenecut=0:aq-mode=2:aq-strength=0.7:deblock=1,1:" +
  "deadzone-inter=16:deadzone-intra=11:dct-decimate=0:keyint=60";
const FIXED_RATE_OF = {
  "1080p": "bframes=2:b-pyramid=none:subme=0",
  "720p": "bframes=2:b-pyramid=none",
  "480p": "bframes=2:b-pyramid=none",
  "360p": "bframes=3:subme=2",
};
/** The sizes by way of which each rung is scaled, by Catmull-Rom. */
const STEPS = { "1080p": [], "720p": [], "480p": ["1280x720"], "360p": ["1280x720"] };
/** Two bit rates that are closer say little about the slope between them. */
const APART = 1.3;
/** VMAF is computed for every so many frames; it has no common divisor with the pattern of B-frames. */
const VMAF_EVERY = 7;

const node = await TestNode.create(program, "bench", { settings: '[render]\nkeep_top = "never"' });
const temporary = (name) => join(node.folder, name);

/** Bit rate, SSIM and VMAF of `file` against `reference`, which has its size. Frames are paired by number. */
const measure = async (file, reference, seconds) => {
  const numbered = "settb=1/30,setpts=N,setparams=colorspace=bt709:range=tv,split";
  const filter = `[0:v]${numbered}[a][b];[1:v]${numbered}[c][d];[a][c]ssim;[b][d]libvmaf=n_subsample=${VMAF_EVERY}`;
  const { stderr } = await run(ffmpeg, ["-i", file, "-i", reference, "-filter_complex", filter, "-f", "null", "-"]);
  return {
    kbps: (statSync(file).size * 8) / seconds / 1000,
    ssim: Number(/All:([0-9.]+)/.exec(stderr)[1]),
    vmaf: Number(/VMAF score: ([0-9.]+)/.exec(stderr)[1]),
  };
};

const atFixedRate = async (rung, kbps, [input, reference], seconds) => {
  const file = temporary(`fixed-${kbps}.mp4`);
  const rate = ["-b:v", `${kbps}k`, "-maxrate", `${kbps}k`, "-bufsize", `${2 * kbps}k`];
  const settings = [
    "-preset",
    "superfast",
    "-threads",
    "1",
    "-x264-params",
    `${FIXED_RATE}:${FIXED_RATE_OF[rung.name]}`,
  ];
  await run("ffmpeg", ["-y", "-i", input, "-c:v", "libx264", ...rate, ...settings, file]);
  return measure(file, reference, seconds);
};

/** The bit rate at which the line through two results reaches the quality of `ours`; at most twice beyond them. */
const kbpsFor = (ours, [low, high], quality) => {
  const share = (quality(ours) - quality(low)) / (quality(high) - quality(low));
  // Where more bits bring no better figure, nothing is known to be gained.
  if (!(quality(high) > quality(low))) return ours.kbps;
  return Math.min(Math.max(low.kbps * (high.kbps / low.kbps) ** share, low.kbps / 2), high.kbps * 2);
};

const compareRung = async (clip, video, rung) => {
  const seconds = (video.duration_frames * video.frame_rate.den) / video.frame_rate.num;
  const [input, reference, file] = ["input.y4m", "reference.y4m", "ours.mp4"].map(temporary);
  const steps = [...STEPS[rung.name], rung.size].map(
    (size) => `scale=${size}:flags=bicubic+accurate_rnd:param0=0:param1=0.5`,
  );
  const outputs = [
    "-vf",
    `${steps},setsar=1`,
    input,
    "-vf",
    `scale=${rung.size}:flags=lanczos+accurate_rnd,setsar=1`,
    reference,
  ];
  await run("ffmpeg", ["-y", "-i", clip, ...outputs]);
  await downloadRendition(new URL(video.hls_url, node.url), rung.name, file);
  const ours = await measure(file, reference, seconds);
  const lower = Math.round(Math.min(ours.kbps, rung.mostKbps / APART));
  const rates = [lower, rung.mostKbps];
  const both = await Promise.all(rates.map((kbps) => atFixedRate(rung, kbps, [input, reference], seconds)));
  return {
    ours,
    fixed: both[1],
    forSsim: kbpsFor(ours, both, ({ ssim }) => -Math.log(1 - ssim)),
    forVmaf: kbpsFor(ours, both, ({ vmaf }) => vmaf),
  };
};

const show = (name, results) => {
  const total = (of) => sum(results.map(of));
  const side = (which) => {
    const [ssim, vmaf] = ["ssim", "vmaf"].map((figure) => mean(results.map((result) => result[which][figure])));
    return `${total((result) => result[which].kbps)
      .toFixed(0)
      .padStart(7)} ${ssim.toFixed(4)} ${vmaf.toFixed(1).padStart(5)}`;
  };
  const ratio = (of) => (total(({ ours }) => ours.kbps) / total(of)).toFixed(2).padStart(7);
  const ratios = [({ fixed }) => fixed.kbps, ({ forSsim }) => forSsim, ({ forVmaf }) => forVmaf].map(ratio);
  console.log(`  ${name.padEnd(10)} ${side("ours")}  ${side("fixed")} ${ratios.join(" ")}`);
};

const showClips = async () => {
  console.log("Sums of kbit/s and means of SSIM and VMAF over the rungs; the last two ratios are at equal quality");
  console.log(
    `  ${"".padEnd(10)} ${"Reelmesh".padStart(20)}  ${"one bit rate for all".padStart(20)}    bits    SSIM    VMAF`,
  );
  const clips = [];
  for (const name of readdirSync(folder).map((file) => basename(file, ".mp4"))) {
    if (only && !only.split(",").includes(name)) continue;
    const clip = join(folder, `${name}.mp4`);
    await run(program, ["upload", "--wait", "--server", node.url, clip]);
    const [video] = (await fetchJson(`${node.url}/api/v1/videos?sort=-created_at`)).items;
    const results = [];
    for (const rung of RUNGS) results.push(await compareRung(clip, video, rung));
    show(name, results);
    clips.push(results);
  }
  for (const [number, { name }] of RUNGS.entries())
    show(
      name,
      clips.map((results) => results[number]),
    );
  show("all", clips.flat());
  console.log("  goal: 0.75 of the bits at the same mean quality, and no clip above 1 at equal quality");
};

await node.start();
await node.encoders();
if (only !== "boundaries") await showClips();
if (!only || only.split(",").includes("boundaries")) await showBoundaries(node);
await node.remove();
