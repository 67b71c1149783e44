// Measures how well a farm shares one long video: its efficiency, the bytes fetched and the work lost.
//
//   node bench/scripts/cluster/farm.mjs PROGRAM [--only ROW,ROW] [--scale 1] [--cores 0.15]
//
// Each pool worker has one slot and `--cores` of CPU time. The voter is unrestricted, and has no slots. The rows are:
//
//   proxy, subclip, ladder                    efficiency: one worker's time, divided by 8 times the time of 8 workers
//   subclip-bytes, card-bytes, ladder-bytes   bytes sent to 8 workers, divided by those of the rendered frames
//   lost-work                                 the work that is repeated after SIGTERM at 80 % of a proxy
//
// `--scale` multiplies the length of the long videos and the number of videos on the card. At 1, a timed row takes 8
// workers about 40 s. Below 0.5, the proxy of `lost-work` is too short for pieces. Exits with 1 if a goal is missed.
//
// @root
// @setup test
// @build release

import { mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import {
  attemptsIn,
  createEncodedSubclip,
  createProxy,
  waitUntilRendered,
} from "../../../tests/support/farm/files.mjs";
import { enterNamespaces } from "../../../tests/support/farm/namespaces.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { sum } from "../../../tests/support/statistics.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { prepareCpuLimits } from "../../support/cpu-limits.mjs";
import { MeteredFarm } from "../../support/metered-farm.mjs";
import { cpuSeconds } from "../../support/process-usage.mjs";

const WORKERS = 8;
const FRAME_RATE = 25;
const EFFICIENCY_GOAL = 0.75;
const BYTES_GOAL = 1.25;
const POLLING = { limitSeconds: 3600, everyMs: 250 };

// The long videos have a multiple of 8 pieces of 6 s.
const PROXY_SOURCE = { size: "512x288", mbps: 5, seconds: 240 };
const SUBCLIP_SOURCE = { size: "384x216", mbps: 3, seconds: 720 };
const LADDER_SOURCE = { size: "512x288", mbps: 5, seconds: 576 };
const LOST_WORK_SOURCE = { ...PROXY_SOURCE, seconds: 120 };
const CAMERA_SOURCE = { size: "384x216", mbps: 50, seconds: 192 };
const CARD_SOURCE = { size: "512x288", mbps: 8, seconds: 3 };
const CARD_VIDEOS = 24;

const settings = (rung, segment) => `[limits]
disk_reserve = "16MiB"
[render]
ladder = [${rung}]
segment = "${segment}"
keep_top = "never"
hardware = "never"`;
const SMALL_RUNG = "{ height = 108, video_kbps = 150 }";
const TIMED_LADDER = settings("{ height = 288, video_kbps = 600 }", "6s");
const SMALL_LADDER = settings(SMALL_RUNG, "6s");
/** For the rows that measure only a file. The length of its pieces doesn't depend on `segment`. */
const QUICK_LADDER = settings(SMALL_RUNG, "20s");

const usage = "farm.mjs PROGRAM [--only ROW,ROW] [--scale N] [--cores N]";
const [options, binary] = readArguments(usage, { only: "", scale: 1, cores: 0.15 });

/** The node's estimate of the seconds until the queue is empty. A timed row has no other work. */
const estimatedSecondsLeft = async (cluster) => (await cluster.api("queue")).estimate?.seconds_left ?? undefined;

function report(text, isGoalMet) {
  console.log(isGoalMet ? text : `${text}  MISSED`);
  if (!isGoalMet) process.exitCode = 1;
}

const ffmpeg = (words) => run("ffmpeg", ["-v", "error", "-y", ...words.split(" ")]);

/** Writes `seconds` of H.264 with AAC audio. Filler data keeps the bit rate constant, and costs little to decode. */
async function makeVideo(file, { size, mbps, seconds }, toneHz = 440) {
  const loop = join(temporaryFolder("loop"), "loop.mp4");
  const frames = `testsrc2=s=${size}:r=${FRAME_RATE}:d=${Math.min(seconds, 7)},noise=alls=12:allf=t`;
  const rate = `-b:v ${mbps}M -maxrate ${mbps}M -bufsize ${mbps / 10}M -x264-params nal-hrd=cbr:qpmin=20`;
  await ffmpeg(`-f lavfi -i ${frames} -c:v libx264 -preset ultrafast -g ${FRAME_RATE} ${rate} ${loop}`);

  const audio = `-f lavfi -i sine=f=${toneHz}:r=48000:d=${seconds}`;
  await ffmpeg(`-stream_loop -1 -i ${loop} ${audio} -t ${seconds} -c:v copy -c:a aac -aac_coder fast -ac 2 ${file}`);
}

/** Starts a farm, and writes a long video for it. */
async function startFarm(ladder, source) {
  const farm = await MeteredFarm.start(program, ladder);
  const seconds = Math.round(source.seconds * options.scale);
  const file = join(farm.cluster.folder, "source.mp4");
  await makeVideo(file, { ...source, seconds });
  return { farm, cluster: farm.cluster, file, frames: seconds * FRAME_RATE };
}

/** Like `startFarm`, and renders the video's ladder on unrestricted workers, which then leave. */
async function startFarmWithVideo(source) {
  const { farm, cluster, file, frames } = await startFarm(QUICK_LADDER, source);
  await farm.startWorkers(1);
  const video = await cluster.send(file);
  await waitUntilIdle(cluster, `videos/${video}`);
  await farm.stopWorkers();
  return { farm, cluster, file, frames, video };
}

/** Waits until the items at `paths` are ready, and no job is left. */
async function waitUntilIdle(cluster, ...paths) {
  for (const path of paths) await waitUntilRendered(cluster, path, POLLING);

  const hasNone = async (state) => (await cluster.api(`jobs?state=${state}`)).items.length === 0;
  const isIdle = async () => (await hasNone("waiting")) && hasNone("running");
  await until("all jobs are finished", isIdle, POLLING.limitSeconds, POLLING.everyMs);
}

// A timed row prepares a farm. `request` queues the work and returns its path in the API, and `reset` undoes it.

async function prepareProxy() {
  const { farm, cluster, video } = await startFarmWithVideo(PROXY_SOURCE);
  return { farm, request: () => createProxy(cluster, video), reset: (id) => cluster.cli("proxies", "rm", id) };
}

async function prepareSubclip() {
  const { farm, cluster, video, frames } = await startFarmWithVideo(SUBCLIP_SOURCE);
  const request = () => createEncodedSubclip(cluster, video, 0, frames);
  return { farm, request, reset: (id) => cluster.cli("subclips", "rm", id) };
}

async function prepareLadder() {
  const { farm, cluster, file } = await startFarm(TIMED_LADDER, LADDER_SOURCE);
  const request = async () => `videos/${await cluster.send(file)}`;
  return { farm, request, reset: (id) => cluster.cli("rm", "--permanently", id) };
}

/** Times a row on new workers, from the end of its request until the result is ready. */
async function timeOn(workers, { farm, request, reset }) {
  await farm.startWorkers(workers, options.cores);
  const path = await request();

  const [began, cpuBefore, estimates] = [performance.now(), cpuSeconds(farm.voter.child.pid), []];
  const elapsed = () => (performance.now() - began) / 1000;
  const onPoll = async () => estimates.push({ at: elapsed(), left: await estimatedSecondsLeft(farm.cluster) });
  const { id } = await waitUntilRendered(farm.cluster, path, { ...POLLING, onPoll });
  const [seconds, voterSeconds] = [elapsed(), cpuSeconds(farm.voter.child.pid) - cpuBefore];

  await farm.stopWorkers();
  await reset(id);
  return { seconds, voterSeconds, estimates };
}

function reportEfficiency(name, alone, { seconds, voterSeconds, estimates }) {
  const efficiency = alone.seconds / (WORKERS * seconds);
  const times = `1 worker ${alone.seconds.toFixed(1)} s, ${WORKERS} workers ${seconds.toFixed(1)} s`;
  const text = `${name}: efficiency ${efficiency.toFixed(2)} (goal: ${EFFICIENCY_GOAL}); ${times}`;
  report(`${text}, and ${voterSeconds.toFixed(1)} CPU s on the voter`, efficiency >= EFFICIENCY_GOAL);

  const comparisons = [25, 50, 75].map((percent) => {
    const { at, left } = estimates.findLast(({ at }) => at <= (seconds * percent) / 100) ?? { at: 0 };
    return `${left?.toFixed(0) ?? "none"} / ${(seconds - at).toFixed(0)} at ${percent} %`;
  });
  console.log(`${name}: estimated / real seconds left: ${comparisons.join(", ")}`);
}

// A row of bytes prepares a farm. `render` does the work, and `floorBytes` is the size of its frames in the originals.

async function prepareSubclipBytes() {
  const { farm, cluster, file, frames, video } = await startFarmWithVideo(CAMERA_SOURCE);
  // A twentieth of the video, from the middle of a GOP.
  const [first, length] = [Math.floor(frames / 2 / FRAME_RATE) * FRAME_RATE + 7, Math.round(frames / 20)];
  const render = async () => waitUntilIdle(cluster, await createEncodedSubclip(cluster, video, first, first + length));
  return { farm, render, floorBytes: (statSync(file).size * length) / frames };
}

async function prepareCardBytes() {
  const farm = await MeteredFarm.start(program, SMALL_LADDER);
  const { cluster } = farm;
  await cluster.cli("rules", "create", "Dailies", "--card", "A*", "--preset", "prores-proxy");

  const card = join(cluster.folder, "A001");
  mkdirSync(card);
  const files = Array.from({ length: Math.ceil(CARD_VIDEOS * options.scale) }, (_, at) => join(card, `C${at + 1}.mp4`));
  for (const [at, file] of files.entries()) await makeVideo(file, CARD_SOURCE, 440 + at);

  const render = async () => {
    await cluster.cli("upload", "--json", card);
    const paths = [];
    for (const { id } of (await cluster.api("videos?limit=200")).items) {
      const findProxy = async () => (await cluster.api(`videos/${id}/proxies`)).items[0];
      const proxy = await until("the rule has requested a proxy", findProxy, POLLING.limitSeconds, POLLING.everyMs);
      paths.push(`videos/${id}`, `proxies/${proxy.id}`);
    }
    await waitUntilIdle(cluster, ...paths);
  };
  return { farm, render, floorBytes: sum(files.map((file) => statSync(file).size)) };
}

async function prepareLadderBytes() {
  const { farm, cluster, file } = await startFarm(SMALL_LADDER, CAMERA_SOURCE);
  const render = async () => waitUntilIdle(cluster, `videos/${await cluster.send(file)}`);
  return { farm, render, floorBytes: statSync(file).size };
}

async function measureBytes(name, { farm, render, floorBytes }) {
  await farm.startWorkers(WORKERS, options.cores);
  const before = await farm.sentBytes();
  await render();
  const sentBytes = (await farm.sentBytes()) - before;
  await farm.remove();

  const ratio = sentBytes / floorBytes;
  const sizes = `${Math.round(sentBytes / 1e6)} MB for ${Math.round(floorBytes / 1e6)} MB`;
  report(`${name}: ${ratio.toFixed(2)} times the floor (goal: ${BYTES_GOAL}); ${sizes}`, ratio <= BYTES_GOAL);
}

/** Stops the only worker at 80 % of a proxy, and counts the jobs that the next worker starts again. */
async function measureLostWork({ farm, cluster, video }) {
  const [first] = await farm.startWorkers(1, options.cores);
  const path = await createProxy(cluster, video);
  const percent = async () => (await cluster.api(path)).progress_permille / 10;
  const reachesStop = async () => {
    const reached = await percent();
    return reached >= 80 && reached;
  };
  const before = await until("the proxy is at 80 %", reachesStop, POLLING.limitSeconds, POLLING.everyMs);
  await farm.stopWorkers();
  // The worker can finish a piece just before the signal.
  const lostPercent = Math.max(0, before - (await percent()));

  const [second] = await farm.startWorkers(1, options.cores);
  await waitUntilRendered(cluster, path, POLLING);
  await farm.remove();

  const [early, late] = [first, second].map(({ output }) => attemptsIn(output, "started").map(({ job }) => job));
  const [repeated, all] = [new Set(late.filter((job) => early.includes(job))).size, new Set([...early, ...late]).size];
  const lost = `${repeated} of ${all} jobs and ${lostPercent.toFixed(1)} % of the proxy`;
  report(`lost-work: ${lost} (goal: one piece); stopped at ${before} %`, repeated <= 1 && all > 1);
}

const TIMED_ROWS = { proxy: prepareProxy, subclip: prepareSubclip, ladder: prepareLadder };
const BYTES_ROWS = {
  "subclip-bytes": prepareSubclipBytes,
  "card-bytes": prepareCardBytes,
  "ladder-bytes": prepareLadderBytes,
};
const ROWS = [...Object.keys(TIMED_ROWS), ...Object.keys(BYTES_ROWS), "lost-work"];

const names = options.only ? options.only.split(",") : ROWS;
const unknown = names.find((name) => !ROWS.includes(name));
if (unknown !== undefined) {
  console.error(`There is no row "${unknown}". Valid names: ${ROWS.join(", ")}`);
  process.exit(2);
}
const selected = (rows) => Object.entries(rows).filter(([name]) => names.includes(name));

prepareCpuLimits();
const program = await enterNamespaces(binary);

const [lostWork, ...timed] = await Promise.all([
  names.includes("lost-work") && startFarmWithVideo(LOST_WORK_SOURCE),
  ...selected(TIMED_ROWS).map(async ([name, prepare]) => ({ name, ...(await prepare()) })),
]);

// The runs with one worker take the longest, but together use less than a core.
const [, ...alone] = await Promise.all([lostWork && measureLostWork(lostWork), ...timed.map((row) => timeOn(1, row))]);

for (const [at, row] of timed.entries()) {
  reportEfficiency(row.name, alone[at], await timeOn(WORKERS, row));
  await row.farm.remove();
}
for (const [name, prepare] of selected(BYTES_ROWS)) await measureBytes(name, await prepare());
