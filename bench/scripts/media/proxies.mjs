// Times graded proxies, a master, a review file and a subclip of camera files, from the request to the verified file,
// and then checks their quality. The baseline is one ffmpeg per core on a slice of the file, plus the join. The limit
// is libavcodec's decoding alone, in the same slices. Run it on an idle machine.
//
//   node bench/scripts/media/proxies.mjs PROGRAM FOOTAGE [--rows NAME,NAME] [--rounds 5] [--seconds 8] [--no-peer]
//     [--no-quality] [--older BINARY] [--no-older]
//
// FOOTAGE is the folder of `tests/support/footage.sh`, which also keeps the sources.
// `--rows` takes the names of rows and of their groups, which are listed below. Only "untuned" isn't a default.
// `--seconds`, an even number, is the length of the UHD sources. `--rounds 0` runs only the quality checks.
// `--older`, or the variable OLDER, names the released binary that is measured too.
//
// @setup footage-sources colour older
// @build release
// @args target/footage --older "${OLDER:-target/older/release}"
// @minutes 180

import { availableParallelism, loadavg } from "node:os";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { temporaryFolder } from "../../../tests/support/process.mjs";
import { mean, median, sum } from "../../../tests/support/statistics.mjs";
import { formatRatios, measureRound, prepareMachine, printTable, releasedBinary } from "../../support/comparison.mjs";
import { cpuSeconds, watchMemory } from "../../support/process-usage.mjs";
import { PRESETS, ProxyNode, writeLut } from "../../support/proxy-node.mjs";
import { checkQuality } from "../../support/proxy-quality.mjs";
import { CAMERA_SOURCES, cameraFile } from "../../support/render-sources.mjs";
import { decodeInSlices, encodeInSlices } from "../../support/tuned-ffmpeg.mjs";

const prores = (profile) => ({
  format: "yuv422p10le",
  rgb: "gbrp10le",
  encoder: `-c:v prores_aw -profile:v ${profile}`,
});
const X264 = { format: "yuv420p", rgb: "rgb24", encoder: "-c:v libx264 -preset veryfast -crf 18 -bf 2", audio: "aac" };

/** Each is the name of a preset, except for the subclip. All but the title is for ffmpeg. */
const OUTPUTS = {
  proxy: { title: "540-line ProRes Proxy", ...prores(0) },
  "proxy-65": { title: "540-line ProRes Proxy, 65-point LUT", ...prores(0) },
  lt: { title: "1080-line ProRes LT", ...prores(1) },
  "prores-hq": { title: "ProRes HQ master, no LUT", ...prores(3) },
  dailies: { title: "review file with burn-ins", ...X264 },
  subclip: { title: "subclip at original quality", ...prores(3) },
};
/** It starts in the middle of a GOP. */
const SUBCLIP = { first: 25, frames: 250 };
const MEAN_TARGET = 0.5;

/** A row requests its `output` of all its `sources` at once. `target` is of ffmpeg's time, `limitTarget` of the limit. */
const GROUPS = {
  headline: {
    "prores-540": { sources: ["prores"], output: "proxy", target: 0.15 },
    "prores-1080": { sources: ["prores"], output: "lt", target: 0.3 },
    "hevc-1080": { sources: ["hevc"], output: "lt", target: 0.65 },
    "hevc-540": { sources: ["hevc"], output: "proxy", limitTarget: 1.1 },
    "xavc-540": { sources: ["xavc"], output: "proxy", limitTarget: 1.1 },
    "dnxhr-540": { sources: ["dnxhr"], output: "proxy", limitTarget: 1.2 },
  },
  others: {
    master: { sources: ["prores"], output: "prores-hq", seconds: 2, target: 0.8 },
    review: { sources: ["h264-hd"], output: "dailies", seconds: 10, target: 0.8 },
    subclip: { sources: ["hevc-hd"], output: "subclip", seconds: 12, target: 0.3 },
    "sharp-540": { sources: ["sharp"], output: "proxy" },
    queue: { sources: ["prores", "hevc", "xavc", "dnxhr"], output: "proxy" },
  },
  untuned: {
    "sharp-1080": { sources: ["sharp"], output: "lt" },
    "6k": { sources: ["6k"], output: "proxy", seconds: 4 },
    dci: { sources: ["dci"], output: "proxy" },
    "prores-4444": { sources: ["4444"], output: "proxy", seconds: 4 },
    "50p": { sources: ["50p"], output: "proxy", seconds: 4 },
    "lut-65": { sources: ["prores"], output: "proxy-65" },
  },
};
const ROWS = Object.assign({}, ...Object.values(GROUPS));

const [options, program, footage] = readArguments("proxies.mjs PROGRAM FOOTAGE [OPTIONS]", {
  rows: "headline,others",
  rounds: 5,
  seconds: 8,
  "no-peer": false,
  "no-quality": false,
  older: "",
  "no-older": false,
});
const names = options.rows.split(",").flatMap((name) => (GROUPS[name] ? Object.keys(GROUPS[name]) : name));
const isEven = options.seconds > 0 && options.seconds % 2 === 0;
if (!names.every((name) => Object.hasOwn(ROWS, name)) || !(options.rounds >= 0) || !isEven) {
  const known = Object.keys({ ...GROUPS, ...ROWS }).join(", ");
  console.error(`--rounds must be a number, --seconds an even number, and --rows a list of: ${known}`);
  process.exit(2);
}

const older = releasedBinary(options);
const folder = temporaryFolder("proxies");
const luts = { 33: writeLut(folder, 33), 65: writeLut(folder, 65) };

/** Requests all `jobs` at once. Each gets the `resolution` of its file, which ffmpeg then makes too. */
async function reelmesh(node, jobs, output) {
  const render = async (job) => {
    const { first, frames } = job.range;
    const subclip = { in_frame: first, out_frame: first + frames, original_quality: true, render: true };
    const request = output === "subclip" ? ["clips", subclip] : ["proxies", { preset: output }];
    const file = await node.render(job.source, ...request);
    job.resolution = file.resolution;
    return file;
  };
  await node.waitUntilIdle();
  await prepareMachine();

  const [stopWatching, cpuBefore, start] = [watchMemory(node.pid), cpuSeconds(node.pid), performance.now()];
  const files = await Promise.all(jobs.map(render));
  const result = { wall: (performance.now() - start) / 1000, cpu: cpuSeconds(node.pid) - cpuBefore, ...stopWatching() };

  // Otherwise the next round would get the same files.
  for (const file of files) await node.remove(file);
  await node.waitUntilIdle();
  return result;
}

/** ffmpeg's fastest order: it scales first, so that the conversions and the LUT get the fewest pixels. */
function filters({ resolution }, output) {
  const [{ format, rgb }, { lut, burn_in }] = [OUTPUTS[output], PRESETS[output] ?? {}];
  if (!lut) return `format=${format}`;

  const scaled = `scale=${resolution.width}:${resolution.height},format=${format}`;
  const graded = `${scaled},scale,format=${rgb},lut3d=${luts[lut]}:interp=tetrahedral,scale=out_color_matrix=bt709,format=${format}`;
  const text = "drawtext=fontsize=36:fontcolor=white:box=1:boxcolor=black@0.5:y=h-80";
  return burn_in ? `${graded},${text}:x=40:text=A001C001,${text}:x=w-300:r=25:timecode='00\\:00\\:00\\:00'` : graded;
}

function ffmpeg(job, output) {
  const { encoder, audio = "copy" } = OUTPUTS[output];
  const video = ["-vf", filters(job, output), ...encoder.split(" ")];
  return encodeInSlices(job.source, job.range, folder, { video, audio });
}

/** The wall time of `jobs`, one after the other; each uses all cores. */
async function inTurn(jobs, work) {
  await prepareMachine();
  const times = [];
  for (const job of jobs) times.push(await work(job));
  return { wall: sum(times.map(({ wall }) => wall)) };
}

/** Returns the results of each round, and the number of frames. */
async function measure(name) {
  const { sources, output, seconds = options.seconds } = ROWS[name];
  const jobs = [];
  for (const key of sources) {
    const [source, { rate }] = [await cameraFile(key, footage, seconds), CAMERA_SOURCES[key]];
    for (const node of nodes) await node.upload(source);
    jobs.push({ source, range: { first: 0, frames: seconds * rate, rate, ...(output === "subclip" && SUBCLIP) } });
  }
  console.log(`${name}: uploaded`);

  const programs = nodes.map((node, number) => [number ? "released" : "ours", () => reelmesh(node, jobs, output)]);
  if (!options["no-peer"]) {
    programs.push(["ffmpeg", () => inTurn(jobs, (job) => ffmpeg(job, output))]);
    programs.push(["limit", () => inTurn(jobs, (job) => decodeInSlices(job.source, job.range))]);
  }

  const rounds = [];
  while (rounds.length < options.rounds) {
    const round = await measureRound(programs, rounds.length);
    rounds.push(round);
    const walls = programs.map(([key]) => `${key} ${round[key].wall.toFixed(2)} s`);
    console.log(`${name}, round ${rounds.length}: ${walls.join(", ")}`);
    // A subclip in the trash keeps its file, so each round needs another range.
    if (output === "subclip") jobs[0].range.first += 1;
  }
  return { rounds, frames: sum(jobs.map(({ range }) => range.frames)) };
}

const ratios = (rounds, key, peer) => rounds.map((round) => round[key]?.wall / round[peer]?.wall);
const ratioCell = (values) => (values.some(Number.isNaN) ? "" : formatRatios(values));

function tableRow(name, { rounds, frames }) {
  const { sources, output, target, limitTarget } = ROWS[name];
  const middle = (value) => median(rounds.map(value));
  const time = (key) => (rounds[0][key] ? `${middle((round) => round[key].wall).toFixed(2)} s` : "");
  const from = sources.length > 1 ? `${sources.length} UHD files at once` : CAMERA_SOURCES[sources[0]].title;
  return {
    "Source → output": `${from} → ${OUTPUTS[output].title}`,
    Wall: time("ours"),
    fps: (frames / middle(({ ours }) => ours.wall)).toFixed(1),
    CPU: `${middle(({ ours }) => ours.cpu).toFixed(1)} s`,
    "Cores busy": middle(({ ours }) => ours.cpu / ours.wall).toFixed(2),
    "Workers' peak memory": `${Math.max(...rounds.map(({ ours }) => ours.workers)).toFixed(0)} MiB`,
    ffmpeg: time("ffmpeg"),
    Limit: time("limit"),
    "Of ffmpeg": ratioCell(ratios(rounds, "ours", "ffmpeg")),
    "Of the limit": ratioCell(ratios(rounds, "ours", "limit")),
    Target: limitTarget ? `${limitTarget} of the limit` : (target?.toFixed(2) ?? ""),
    Released: time("released"),
    "Released, of ffmpeg": ratioCell(ratios(rounds, "released", "ffmpeg")),
  };
}

/** The geometric mean of the `results` of several rows, for each round. */
function meanRow(results) {
  const cell = (key) => {
    const rows = results.map(({ rounds }) => ratios(rounds, key, "ffmpeg"));
    return ratioCell(rows[0].map((_, round) => Math.exp(mean(rows.map((row) => Math.log(row[round]))))));
  };
  const target = MEAN_TARGET.toFixed(2);
  const title = "Geometric mean of these six";
  return {
    "Source → output": title,
    "Of ffmpeg": cell("ours"),
    Target: target,
    "Released, of ffmpeg": cell("released"),
  };
}

console.log(`${availableParallelism()} cores, load ${loadavg()[0].toFixed(2)}, median of ${options.rounds} rounds`);
const nodes = await Promise.all([program, older].filter(Boolean).map((binary) => ProxyNode.start(binary, luts)));

const [results, table] = [{}, []];
const headline = Object.keys(GROUPS.headline);
for (const name of options.rounds > 0 ? names : []) {
  results[name] = await measure(name);
  table.push(tableRow(name, results[name]));
  if (headline.includes(name) && headline.every((row) => results[row]))
    table.push(meanRow(headline.map((row) => results[row])));
}
if (table.length > 0) {
  const head = Object.keys(table[0]);
  printTable(
    head,
    table.map((row) => head.map((column) => row[column] ?? "")),
  );
}

if (!options["no-quality"]) await checkQuality(nodes, footage, luts, folder);
process.exit(0);
