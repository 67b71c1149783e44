// Compares the time from the start of an upload until the video is ready with the time that tuned ffmpeg takes for
// the same four renditions, and then their SSIM and bit rate. Run it on an idle machine.
//
//   node bench/scripts/media/render.mjs PROGRAM CLIP [--sources NAME,NAME] [--rounds 5] [--no-floor] [--no-lazy] [--no-quality]
//     [--no-proxy] [--older BINARY] [--no-older]
//
// `--older`, or the variable OLDER, names the released binary that is measured too.
// The sources are h264, prores and hevc, and h264-60, prores-60 and hevc-60, which last 60 s. The H.264 sources
// get a second row for `render.lazy = "always"`, which renders only the smallest rendition in advance. The sources h264
// and hevc get a row for the renditions and the `dnxhr-lb` proxy of a rule, which ffmpeg makes in the same command.
//
// @setup bench footage older
// @build release
// @args target/footage/clip-60s-1080p30.mp4 --older "${OLDER:-target/older/release}"
// @minutes 400

import { availableParallelism, loadavg } from "node:os";
import { join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { downloadRendition } from "../../../tests/support/ladder.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import {
  formatRatios,
  measureRound,
  prepareMachine,
  printTable,
  releasedBinary,
  SETTLE_MS,
} from "../../support/comparison.mjs";
import { SOURCES, sourceFile } from "../../support/render-sources.mjs";
import { floor, lazyFloor, RENDITIONS, render } from "../../support/tuned-ffmpeg.mjs";

/** The source that should be ready within `TARGET_SECONDS`. */
const TIMED_SOURCE = "h264-60";
const TARGET_SECONDS = 30;

const defaults = {
  sources: Object.keys(SOURCES).join(),
  rounds: 5,
  "no-floor": false,
  "no-lazy": false,
  "no-quality": false,
  "no-proxy": false,
  older: "",
  "no-older": false,
};
const [options, program, clip] = readArguments("render.mjs PROGRAM CLIP [OPTIONS]", defaults);
const names = options.sources.split(",");
if (!names.every((name) => Object.hasOwn(SOURCES, name)) || !(options.rounds >= 1)) {
  console.error(`--rounds must be at least 1, and --sources a list of: ${Object.keys(SOURCES).join(", ")}`);
  process.exit(2);
}
const older = releasedBinary(options);
const folder = temporaryFolder("bench");

const ffprobe = async (file, entries) => {
  const words = ["-v", "error", "-select_streams", "v", "-show_entries", entries, "-of", "json", file];
  return JSON.parse((await run("ffprobe", words)).stdout);
};

/** Waits until the only video's proxy is ready. */
async function waitForProxy(node) {
  const [video] = (await fetchJson(`${node.url}/api/v1/videos`)).items;
  const isReady = async () => {
    const [proxy] = (await fetchJson(`${node.url}/api/v1/videos/${video.id}/proxies`)).items;
    return proxy?.status === "ready";
  };
  await until("the proxy is ready", isReady, 600, 50);
}

/** Uploads `source` to a new node with these `render` settings. Returns the time, and `files` by rendition name. */
async function reelmesh(source, { keepTop = "never", isLazy = false, isReleased = false, withProxy = false } = {}) {
  const binary = isReleased ? older : program;
  const settings = `[render]\nkeep_top = "${keepTop}"${isLazy ? '\nlazy = "always"' : ""}`;
  const node = await TestNode.create(binary, "bench", { settings });
  await node.start();
  await node.encoders();
  if (withProxy) await run(binary, ["rules", "create", "Dailies", "--preset", "dnxhr-lb", "--server", node.url]);
  await pause(SETTLE_MS);
  await prepareMachine();

  const start = performance.now();
  await run(binary, ["upload", "--json", "--wait", "--server", node.url, source]);
  const ladder = (performance.now() - start) / 1000;
  if (withProxy) await waitForProxy(node);
  const wall = (performance.now() - start) / 1000;
  const [video] = (await fetchJson(`${node.url}/api/v1/videos`)).items;
  const files = {};
  for (const { name } of isLazy ? RENDITIONS.slice(-1) : RENDITIONS) {
    files[name] = join(folder, `${isReleased ? "released" : "ours"}-${isLazy ? "lazy" : keepTop}-${name}.mp4`);
    await downloadRendition(new URL(video.hls_url, node.url), name, files[name]);
  }
  await node.remove();
  return { wall, ladder, files, isCopied: video.renditions[0].copy };
}

/** Measures each program once per round. */
async function measure(name, source) {
  const programs = [
    ["ours", () => reelmesh(source)],
    ["ffmpeg", () => prepareMachine().then(() => render(source, join(folder, name)))],
  ];
  if (older) programs.push(["released", () => reelmesh(source, { isReleased: true })]);
  if (name === TIMED_SOURCE) programs.push(["copied", () => reelmesh(source, { keepTop: "auto" })]);
  if (SOURCES[name].lazyTarget && !options["no-lazy"]) {
    programs.push(["lazy", () => reelmesh(source, { isLazy: true })]);
    if (older) programs.push(["releasedLazy", () => reelmesh(source, { isLazy: true, isReleased: true })]);
  }
  if (SOURCES[name].proxyTarget && !options["no-proxy"]) {
    const withProxy = true;
    programs.push(["proxy", () => reelmesh(source, { withProxy })]);
    programs.push([
      "ffmpegProxy",
      () => prepareMachine().then(() => render(source, join(folder, name), { withProxy })),
    ]);
    if (older) programs.push(["releasedProxy", () => reelmesh(source, { withProxy, isReleased: true })]);
  }

  const rounds = [];
  while (rounds.length < options.rounds) {
    const round = await measureRound(programs, rounds.length);
    if (!options["no-floor"]) round.floor = await floor(source, round.ffmpeg);
    if (!options["no-floor"] && round.lazy) round.lazyFloor = await lazyFloor(source);
    rounds.push(round);
    const walls = programs.map(([key]) => `${key} ${round[key].wall.toFixed(1)} s`);
    console.log(`${name}, round ${rounds.length}: ${walls.join(", ")}`);
  }
  return rounds;
}

/** The SSIM of each of `files` against `source`, scaled to `size`. Frames are paired by number. */
async function ssim(source, size, files) {
  const numbered = "settb=1/1000,setpts=N,format=yuv420p";
  const copies = files.map((_, at) => `[source${at}]`).join("");
  const graph = [
    `[0:v]scale=${size}:flags=lanczos,${numbered},split=${files.length}${copies}`,
    ...files.map((_, at) => `[${at + 1}:v]${numbered}[file${at}];[file${at}][source${at}]ssim`),
  ];
  const inputs = [source, ...files].flatMap((file) => ["-i", file]);
  const words = ["-nostats", ...inputs, "-filter_complex", graph.join(";"), "-an", "-f", "null", "-"];
  const found = [...(await run("ffmpeg", words)).stderr.matchAll(/Parsed_ssim_(\d+).*All:([\d.]+)/g)];
  return found.toSorted((a, b) => a[1] - b[1]).map((match) => Number(match[2]).toFixed(4));
}

/** The bit rate of the video in `file`, without its container. */
async function kbps(file, seconds) {
  const { packets } = await ffprobe(file, "packet=size");
  return Math.round((sum(packets.map(({ size }) => Number(size))) * 8) / seconds / 1000);
}

const sources = [];
for (const name of names) sources.push([name, await sourceFile(name, clip)]);
console.log(`${availableParallelism()} cores, load ${loadavg()[0].toFixed(2)}, median of ${options.rounds} rounds`);

const [times, qualities, notes] = [[], [], []];
for (const [name, source] of sources) {
  const seconds = Number((await ffprobe(source, "stream=duration")).streams[0].duration);
  const title = `${SOURCES[name].title}, ${Math.round(seconds)} s`;
  const rounds = await measure(name, source);
  const time = (key) => `${median(rounds.map((round) => round[key].wall)).toFixed(1)} s`;
  const ratio = (of, peer) => formatRatios(rounds.map((round) => of(round) / round[peer].wall));
  const row = (label, key, releasedKey, floorKey, target, peer = "ffmpeg") => [
    label,
    time(key),
    older ? time(releasedKey) : "",
    time(peer),
    ratio((round) => round[key].wall, peer),
    older ? ratio((round) => round[releasedKey].wall, peer) : "",
    options["no-floor"] || !floorKey ? "" : ratio((round) => round[floorKey], peer),
    target.toFixed(2),
  ];
  const { ours, ffmpeg, copied, lazy, proxy } = rounds.at(-1);
  const lazyTitle = `${title}, lazy`;
  times.push(row(title, "ours", "released", "floor", SOURCES[name].target));
  if (lazy) times.push(row(lazyTitle, "lazy", "releasedLazy", "lazyFloor", SOURCES[name].lazyTarget));
  if (proxy) {
    times.push(row(`${title}, with a proxy`, "proxy", "releasedProxy", null, SOURCES[name].proxyTarget, "ffmpegProxy"));
    notes.push(
      `${title}: with a proxy, the renditions take ${ratio((round) => round.proxy.ladder, "ours")} times as long.`,
    );
  }
  if (copied) {
    const top = copied.isCopied ? "the source as the top rendition" : "the default settings, which did not copy it";
    notes.push(`${title}: ${time("ours")}, or ${time("copied")} with ${top}. Target: under ${TARGET_SECONDS} s.`);
  }
  if (options["no-quality"]) continue;
  const compare = async (label, rendered, at) => {
    const rendition = RENDITIONS[at];
    const files = [rendered.files[rendition.name], ffmpeg.files[at]];
    const rates = await Promise.all(files.map((file) => kbps(file, seconds)));
    qualities.push([label, rendition.name, ...(await ssim(source, rendition.size, files)), ...rates]);
  };
  for (const at of RENDITIONS.keys()) await compare(title, ours, at);
  if (lazy) await compare(lazyTitle, lazy, RENDITIONS.length - 1);
}

printTable(["Source", "Reelmesh", "Released", "Tuned ffmpeg", "Ratio", "Released ratio", "Floor", "Target"], times);
for (const note of notes) console.log(`\n${note}`);
if (qualities.length > 0)
  printTable(["Source", "Rendition", "SSIM", "SSIM of ffmpeg", "kbit/s", "kbit/s of ffmpeg"], qualities);
