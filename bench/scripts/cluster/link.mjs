// Measures how often files cross the link between two sites, and what packet loss costs, beside rsync with CUBIC and
// with BBR. Berlin has two voters and the origin. Lyon has one voter and a delivery folder, and no access to the origin.
//
//   node bench/scripts/cluster/link.mjs PROGRAM [--only ROW,ROW] [--rounds 3] [--limit 15] [--fast-mb 400]
//
//   delivery    Berlin uploads a card, and Lyon's folder gets the proxies.
//   card        Lyon uploads a card, and its folder gets the proxies.
//   downloads   Lyon downloads one proxy three times.
//   pull        Lyon pulls from an original in Berlin, with and without loss.
//   download    A CLI without a local node downloads an original, with and without loss.
//   viewers     Three viewers in Lyon watch different videos, with loss.
//   fast        A CLI without a local node uploads and downloads --fast-mb, on a fast link with heavy loss.
//
// The times of `pull` and `download` are medians of --rounds, and TCP uses CUBIC unless the column says BBR.
// A transfer is stopped after --limit seconds, and its time is then estimated from the bytes that have arrived.
// In `fast`, Reelmesh gets twice that time, and rsync half.
// A missed target is marked, but doesn't fail the run.
//
// @root
// @build release
// @setup bench media

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { waitUntilRendered } from "../../../tests/support/farm/files.mjs";
import { enterNamespaces, skip } from "../../../tests/support/farm/namespaces.mjs";
import { freeBox } from "../../../tests/support/files.mjs";
import { renditionsOf, segmentsOf } from "../../../tests/support/playlists.mjs";
import { run, start } from "../../../tests/support/process.mjs";
import { SiteCluster } from "../../../tests/support/sites/cluster.mjs";
import { EmulatedLink } from "../../../tests/support/sites/link.mjs";
import { addressAt, onDesk, onServer, withoutLocalNode } from "../../../tests/support/sites/network.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { pause, until } from "../../../tests/support/wait.mjs";
import { measureRound, printTable } from "../../support/comparison.mjs";

const SCENARIOS = { delivery, card, downloads, pull, download, viewers, fast };
const [options, binary] = readArguments("link.mjs PROGRAM [OPTIONS]", {
  only: Object.keys(SCENARIOS).join(),
  rounds: 3,
  limit: 15,
  "fast-mb": 400,
});
const selected = options.only.split(",");
for (const name of selected) assert.ok(name in SCENARIOS, `there is no row "${name}"; use ${Object.keys(SCENARIOS)}`);
if (!existsSync("/dev/net/tun")) skip("this benchmark needs /dev/net/tun");
const program = await enterNamespaces(binary, { keepsTmp: true });

const CLEAN = { mbit: 50, rttMs: 80, loss: 0 };
const LOSSY = { ...CLEAN, loss: 0.005 };
const FAST = { mbit: 500, rttMs: 200, loss: 0.02 };
/** The share of a full packet that is not IP, TCP or QUIC headers. */
const PAYLOAD_SHARE = 0.96;
const FPS = 25;
const CARD_VIDEOS = 4;
const VIEWING_SECONDS = 36;
/** A player stops loading when it is this far ahead, as hls.js does. */
const BUFFER_SECONDS = 30;

const cluster = await SiteCluster.create(program, ["berlin-1", "berlin-2", "lyon-1"]);
const link = await EmulatedLink.start(CLEAN);
const [berlinNode, , lyonNode] = cluster.nodes;
/** The script's own files, which the rsync server in Berlin exports. */
const work = join(cluster.folder, "work");
const output = join(work, "output");
const rsyncUrl = `rsync://${addressAt("berlin", 3)}/work`;
const deliveryFolder = (project) => join(work, `delivered-${project}`);

/** Each site's cards go to a project with a proxy rule and a delivery folder. The other videos go to `Library`. */
async function startCluster() {
  const projects = ["Berlin", "Lyon"];
  for (const project of projects) mkdirSync(deliveryFolder(project), { recursive: true });
  const deliveries = projects.map(
    (project) => `[[deliver]]\nsite = "lyon"\npath = "${deliveryFolder(project)}"\nproject = "${project}"`,
  );
  cluster.settings = `[render]
ladder = [{ height = 360, video_kbps = 5000 }, { height = 108, video_kbps = 150 }]
[origin]
url = "file://${cluster.folder}/origin"
shared = true
nodes = ["berlin-1", "berlin-2"]
${deliveries.join("\n")}`;

  await cluster.form();
  for (const node of cluster.nodes) await node.encoders();
  await cluster.signIn();
  for (const project of projects) {
    await cluster.cli("projects", "create", project);
    await cluster.cli("rules", "create", project, "--project", project);
  }
  for (const project of ["Berlin", "Library"])
    await cluster.cli("projects", "set", project, "--no-originals-at", "lyon");
}

async function startRsync() {
  const config = join(cluster.folder, "rsyncd.conf");
  writeFileSync(config, `[work]\npath = ${work}\nread only = no\nuid = 0\ngid = 0\nreverse lookup = no\n`);
  const [command, ...words] = [...onServer("berlin"), "rsync", "--daemon", "--no-detach", `--config=${config}`];
  start(command, [...words, `--address=${addressAt("berlin", 3)}`, "--log-file=/dev/stderr"]);
  await until("rsync is listening", () => cluster.runAt("berlin", "rsync", rsyncUrl).catch(() => false));
}

// Footage

const filesIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((path) => join(folder, path))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
const sizeOf = (files) => sum(files.map((file) => statSync(file).size));
const megabytes = (bytes) => `${(bytes / 1e6).toFixed(1)} MB`;

let videosMade = 0;

/** Makes a unique video, whose noise lets it use its bit rate. `codec` is ffmpeg's output options. */
async function makeVideo(name, size, seconds, codec) {
  videosMade += 1;
  const file = join(work, name);
  const frames = `testsrc2=s=${size}:r=${FPS}:d=${seconds},noise=alls=12:allf=t:all_seed=${videosMade}`;
  await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", frames, ...codec.split(" "), file]);
  return file;
}

const h264 = (mbit) =>
  `-c:v libx264 -preset ultrafast -g ${2 * FPS} -pix_fmt yuv420p -b:v ${mbit}M -maxrate ${mbit}M -bufsize ${mbit}M`;

/** Makes a card of about 80 MB. */
async function makeCard(name) {
  mkdirSync(join(work, name));
  for (let number = 1; number <= CARD_VIDEOS; number += 1)
    await makeVideo(`${name}/${name}C00${number}.mp4`, "1280x720", 6, h264(26));
  return join(work, name);
}

/** Makes a large file that takes no time to render. */
async function makePaddedVideo(name, bytes) {
  const file = await makeVideo(name, "320x180", 1, h264(1));
  appendFileSync(file, freeBox(randomBytes(bytes)));
  return file;
}

/** Uploads a file in Berlin, where its original stays, and returns the ID of its video once that is ready. */
async function addInBerlin(file) {
  const video = await cluster.send(file);
  await cluster.waitUntilReady(video, 300);
  return video;
}

// Measurements

/** The command for a user at Lyon's workstation, who names `node` as the server. */
const inLyon = (node, ...words) => [
  ...onDesk("lyon"),
  program,
  ...words,
  "--server",
  node.url,
  "--api-token",
  cluster.session,
];
const rsyncToLyon = (path) => [...onDesk("lyon"), "rsync", "-r", `${rsyncUrl}/${relative(work, path)}`, output];
const rsyncToBerlin = (path) => [...onDesk("lyon"), "rsync", "-r", path, `${rsyncUrl}/${relative(work, output)}/`];

function emptyOutput() {
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output);
}

/** Returns the traffic that `action` causes, also in the seconds after it. */
async function trafficOf(action, idleSeconds) {
  emptyOutput();
  await link.waitUntilIdle();
  const traffic = await link.meter();
  await action();
  await link.waitUntilIdle(idleSeconds);
  return traffic();
}

/** Times a command that sends `bytes` to the site `to`, on a link with `profile`. */
async function timeTransfer(profile, [command, ...words], { bytes, to = "lyon", limit = options.limit }) {
  emptyOutput();
  await link.waitUntilIdle();
  await link.set(profile);
  const traffic = await link.meter();

  const began = performance.now();
  const isComplete = await run(command, words, { timeout: limit * 1000 }).then(
    () => true,
    (error) => (error.killed ? false : Promise.reject(error)),
  );
  const seconds = (performance.now() - began) / 1000;
  const arrivedBytes = (await traffic())[to].dataBytes * PAYLOAD_SHARE;
  await link.set(CLEAN);

  assert.ok(!isComplete || arrivedBytes > 0.9 * bytes, `only ${arrivedBytes} of ${bytes} bytes crossed the link`);
  return { seconds: isComplete ? seconds : seconds * Math.max(1, bytes / arrivedBytes), isEstimate: !isComplete };
}

/** Returns the table's cells for rsync: the results of `measure` with CUBIC and with BBR. */
async function withRsync(measure) {
  const cubic = await measure();
  link.useCongestionControl("bbr");
  const bbr = await measure();
  link.useCongestionControl("cubic");
  return [cubic, bbr];
}

/** The cells for the bytes that rsync sends to the site `to`, divided by `bytes`. */
const rsyncBytes = ([command, ...words], to, bytes) =>
  withRsync(async () => ((await trafficOf(() => run(command, words)))[to].sentBytes / bytes).toFixed(2));

const about = (...times) => (times.some(({ isEstimate }) => isEstimate) ? "about " : "");
const formatTime = (time) => `${about(time)}${time.seconds.toFixed(1)} s`;

function formatSlowdown({ lossy, clean }) {
  const ratio = (lossy.seconds / clean.seconds).toFixed(2);
  return `${about(lossy, clean)}${ratio} (${formatTime(lossy)} / ${formatTime(clean)})`;
}

/** Calls `transfer` with and without loss in each round, and returns the median times. */
async function slowdownOf(transfer, rounds) {
  const profiles = Object.entries({ clean: () => transfer(CLEAN), lossy: () => transfer(LOSSY) });
  const results = [];
  for (let number = 0; number < rounds; number += 1) results.push(await measureRound(profiles, number));

  const medianOf = (key) => median(results, (round) => round[key].seconds)[key];
  return { clean: medianOf("clean"), lossy: medianOf("lossy") };
}

const rows = [];

function report(work, figure, target, isMet, rsync = ["–", "–"]) {
  rows.push([work, figure, `${target}${isMet ? "" : " (missed)"}`, ...rsync]);
  console.log(rows.at(-1).join(" | "));
}

function reportBytes(work, bytes, neededBytes, rsync) {
  const ratio = bytes / neededBytes;
  const figure = `${ratio.toFixed(2)} (${megabytes(bytes)} / ${megabytes(neededBytes)})`;
  report(work, figure, "at most 1.15", ratio <= 1.15, rsync);
}

/** `file` has the same size as Reelmesh's transfer. */
async function reportSlowdown(work, times, file) {
  const transfer = (profile) => timeTransfer(profile, rsyncToLyon(file), { bytes: sizeOf([file]) });
  const rsync = await withRsync(async () => formatSlowdown(await slowdownOf(transfer, 1)));
  const title = `With 0.5 % loss, ${work} (${megabytes(sizeOf([file]))}): time divided by the time without loss`;
  report(title, formatSlowdown(times), "at most 1.3", times.lossy.seconds <= 1.3 * times.clean.seconds, rsync);
}

// Scenarios

/** Uploads a card at `node`, and waits for its copies, its renditions, and its proxies and checksum file in Lyon. */
async function deliverCard(node, project, folder) {
  const delivered = (extension) => filesIn(deliveryFolder(project)).filter((path) => path.endsWith(extension));
  const isDelivered = () => delivered(".mov").length === CARD_VIDEOS && delivered(".mhl").length > 0;

  const traffic = await trafficOf(async () => {
    const began = performance.now();
    await Promise.all([
      cluster.client(node).cli("upload", folder, "--project", project, "--wait", "--wait-safe"),
      until("Lyon's folder has the proxies and the checksum file", isDelivered, 600, 200),
    ]);
    console.log(`The card from ${project} took ${((performance.now() - began) / 1000).toFixed(0)} s.`);
  }, 3);
  return { traffic, proxyBytes: sizeOf(delivered(".mov")) };
}

async function delivery() {
  const { traffic, proxyBytes } = await deliverCard(berlinNode, "Berlin", await makeCard("A001"));

  const rsync = await rsyncBytes(rsyncToLyon(deliveryFolder("Berlin")), "lyon", proxyBytes);
  const title = "Berlin uploads, and Lyon's folder gets the proxies: bytes to Lyon, divided by the proxies' size";
  reportBytes(title, traffic.lyon.sentBytes, proxyBytes, rsync);
}

async function card() {
  const folder = await makeCard("B001");
  const publishedBytes = async () => (await cluster.metric("reelmesh_published_bytes_total", lyonNode)) || 0;
  const publishedBefore = await publishedBytes();
  const { traffic, proxyBytes } = await deliverCard(lyonNode, "Lyon", folder);

  // A few Raft messages are as large as the packets of a file.
  const share = traffic.lyon.dataBytes / proxyBytes;
  const figure = `${share.toFixed(2)} (${megabytes(traffic.lyon.dataBytes)} / ${megabytes(proxyBytes)})`;
  const title = "Lyon uploads, and gets its proxies: bytes of files that come back, divided by the proxies' size";
  report(title, figure, "none", share < 0.02);

  // The link can't tell the originals from the files that Lyon has rendered, which also have to cross once.
  const renderedBytes = (await publishedBytes()) - publishedBefore;
  console.log(`${megabytes(traffic.berlin.sentBytes)} went to Berlin, with ${megabytes(renderedBytes)} of renders.`);
  const originalBytes = sizeOf(filesIn(folder));
  const rsync = await rsyncBytes(rsyncToBerlin(folder), "berlin", originalBytes);
  const originals = "The same: bytes of originals to Berlin, divided by their size";
  reportBytes(originals, traffic.berlin.sentBytes - renderedBytes / PAYLOAD_SHARE, originalBytes, rsync);
}

async function downloads() {
  const video = await addInBerlin(await makeVideo("proxied.mp4", "1280x720", 6, h264(26)));
  const { id } = await cluster.post(`videos/${video}/proxies`, { preset: "prores-proxy" });
  const { size_bytes: bytes } = await waitUntilRendered(cluster, `proxies/${id}`, { limitSeconds: 300 });
  const reference = join(work, "proxy.mov");
  await cluster.cli("proxies", "download", id, "--output", reference);

  /** The first two downloads can share a transfer, and the third needs a copy at the site. */
  const threeTimes = async (commandFor) => {
    const save = async (name) => {
      const [command, ...words] = commandFor(join(output, name));
      await run(command, words);
      await run("cmp", [reference, join(output, name)]);
    };
    const traffic = await trafficOf(() => Promise.all([save("1.mov"), save("2.mov")]).then(() => save("3.mov")));
    return traffic.lyon.sentBytes;
  };

  const ours = await threeTimes((file) => inLyon(lyonNode, "proxies", "download", id, "--output", file));
  const rsyncTo = (file) => rsyncToLyon(reference).with(-1, file);
  const rsync = await withRsync(async () => ((await threeTimes(rsyncTo)) / bytes).toFixed(2));
  reportBytes("Three downloads of one proxy in Lyon, divided by its size", ours, bytes, rsync);
}

async function pull() {
  // Each pull has its own frames, so that no site has its files yet.
  const [events, eventFrames] = [2, 20];
  const strideFrames = eventFrames + 1;
  const seconds = Math.ceil((2 * options.rounds * events * strideFrames) / FPS);
  const original = await makeVideo("pulled.mov", "1280x720", seconds, "-c:v prores_ks -profile:v hq");
  const video = await addInBerlin(original);
  const bytes = Math.round((sizeOf([original]) * events * eventFrames) / (seconds * FPS));

  let first = 0;
  const transfer = async (profile) => {
    const subclips = [];
    for (let event = 0; event < events; event += 1, first += strideFrames) {
      const { id } = await cluster.post(`videos/${video}/clips`, { in_frame: first, out_frame: first + eventFrames });
      subclips.push("--subclip", id);
    }
    return timeTransfer(profile, inLyon(lyonNode, "pull", ...subclips, "--output", output), { bytes });
  };
  const times = await slowdownOf(transfer, options.rounds);
  await reportSlowdown("a pull in Lyon", times, await makePaddedVideo("like-a-pull.mp4", bytes));
}

const downloadFromBerlin = (video) => inLyon(berlinNode, "download", video, "--output", join(output, "original.mp4"));

async function download() {
  const file = await makePaddedVideo("downloaded.mp4", 20e6);
  const video = await addInBerlin(file);

  const transfer = (profile) => timeTransfer(profile, downloadFromBerlin(video), { bytes: sizeOf([file]) });
  const times = await withoutLocalNode("lyon", () => slowdownOf(transfer, options.rounds));
  await reportSlowdown("a CLI download", times, file);
}

/** Plays the largest rendition in real time, as a player without adaptive bit rate does. */
async function watch(video) {
  const { hls_url } = await cluster.client(lyonNode).api(`videos/${video}/grant`, { method: "POST" });
  const began = performance.now();
  const now = () => (performance.now() - began) / 1000;
  const load = async (url) => {
    const response = await fetch(url);
    assert.equal(response.status, 200, url.href);
    return (await response.arrayBuffer()).byteLength;
  };

  const { videos } = await renditionsOf(new URL(hls_url, lyonNode.url));
  const [first, ...others] = await segmentsOf(videos.at(-1));
  let bytes = (await load(first.init)) + (await load(first.url));
  const startSeconds = now();

  let stallSeconds = 0;
  for (const { url, startUs } of others) {
    const dueSeconds = startSeconds + stallSeconds + startUs / 1e6;
    await pause(Math.max(0, dueSeconds - BUFFER_SECONDS - now()) * 1000);
    bytes += await load(url);
    stallSeconds += Math.max(0, now() - dueSeconds);
  }
  return { startSeconds, stallSeconds, mbit: (bytes * 8) / VIEWING_SECONDS / 1e6 };
}

async function viewers() {
  const videos = [];
  for (const number of [1, 2, 3])
    videos.push(await addInBerlin(await makeVideo(`watched-${number}.mp4`, "640x360", VIEWING_SECONDS, h264(5))));

  await link.waitUntilIdle();
  await link.set(LOSSY);
  const results = await Promise.all(videos.map(watch));
  await link.set(CLEAN);

  const [stalls, startup, mbit] = ["stallSeconds", "startSeconds", "mbit"].map((key) =>
    Math.max(...results.map((result) => result[key])),
  );
  const title = `With 0.5 % loss, three viewers at ${mbit.toFixed(1)} Mbit/s: longest stalls in ${VIEWING_SECONDS} s`;
  report(title, `${stalls.toFixed(1)} s (start after ${startup.toFixed(1)} s)`, "none", stalls === 0);
}

async function fast() {
  const file = await makePaddedVideo("fast.mp4", options["fast-mb"] * 1e6);
  const bytes = sizeOf([file]);
  const time = (command, to, limit) => timeTransfer(FAST, command, { bytes, to, limit });
  const mbit = (time) => `${about(time)}${((bytes * 8) / time.seconds / 1e6).toFixed(1)}`;
  const format = (down, up) =>
    `${about(down, up)}${(up.seconds / down.seconds).toFixed(2)} (${mbit(down)} / ${mbit(up)} Mbit/s)`;

  const [down, up] = await withoutLocalNode("lyon", async () => {
    const up = await time(inLyon(berlinNode, "upload", file, "--project", "Library"), "berlin", 2 * options.limit);
    // This finishes an upload that was stopped. The second copy must not compete with the download for the CPU.
    await cluster.cli("upload", file, "--wait", "--wait-safe");
    return [await time(downloadFromBerlin("fast.mp4"), "lyon", 2 * options.limit), up];
  });

  // Four more transfers with the longer limit would take too long.
  const limit = options.limit / 2;
  const rsync = await withRsync(async () =>
    format(await time(rsyncToLyon(file), "lyon", limit), await time(rsyncToBerlin(file), "berlin", limit)),
  );
  const title = `At 500 Mbit/s, 200 ms and 2 % loss (${megabytes(bytes)}): a CLI download's rate divided by an upload's`;
  report(title, format(down, up), "at least 0.9", up.seconds >= 0.9 * down.seconds, rsync);
}

await startCluster();
await startRsync();
for (const name of selected) {
  const began = performance.now();
  await SCENARIOS[name]();
  console.log(`The row ${name} took ${((performance.now() - began) / 1000).toFixed(0)} s.`);
}

console.log(`\nThe link has ${CLEAN.mbit} Mbit/s and ${CLEAN.rttMs} ms unless the row says otherwise.`);
printTable(["Work", "Reelmesh", "Target", "rsync, CUBIC", "rsync, BBR"], rows);
process.exit(0);
