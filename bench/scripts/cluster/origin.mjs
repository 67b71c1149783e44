// Compares publishing through a peer with publishing directly to a folder, in three clusters of two nodes. In each,
// node b gets the uploads and renders, and node a doesn't render.
//
//   node bench/scripts/cluster/origin.mjs PROGRAM [--rounds 5] [--seconds 300] [--subclip-mb 500]
//
// For a short run, use --rounds 1 --seconds 30 --subclip-mb 50. The defaults need about 15 GB of disk space.
//
// The frames are tiny and padded to a high bit rate, so that rendering takes little time and publishing much.
// The LAN is the loopback interface, and the folder is on the local disk. Both ends of a transfer therefore share the
// CPU, and the direct folder costs no network time, as a NAS would.
//
// @root
// @build release
// @setup media

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { FarmCluster } from "../../../tests/support/farm/cluster.mjs";
import { waitUntilRendered } from "../../../tests/support/farm/files.mjs";
import { enterNamespaces } from "../../../tests/support/farm/namespaces.mjs";
import { renditionsOf, segmentsOf } from "../../../tests/support/playlists.mjs";
import { atExit, run, temporaryFolder } from "../../../tests/support/process.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { measureRound, prepareMachine, printTable } from "../../support/comparison.mjs";

const [options, binary] = readArguments("origin.mjs PROGRAM [OPTIONS]", { rounds: 5, seconds: 300, "subclip-mb": 500 });
const program = await enterNamespaces(binary, { keepsTmp: true });

/** The highest acceptable ratio to the time with a direct folder. */
const TARGET = 1.2;
const FPS = 10;
const VIDEO_MBIT = 5;
const SUBCLIP_SECONDS = 20;
const POLLING = { limitSeconds: 600, everyMs: 20 };

/** With one copy, the original stays on b. Its top rendition is a passthrough. */
const SETTINGS = `[cluster]
copies = 1
[render]
ladder = [{ height = 108, video_kbps = ${VIDEO_MBIT * 1000} }, { height = 64, video_kbps = 100 }]
segment = "1s"
gop = "1s"`;

/** The title of each variant, and its `[origin]` for a folder. */
const VARIANTS = {
  direct: ["direct folder", (folder) => `url = "file://${folder}"\nshared = true`],
  peer: ["through a peer", (folder) => `url = "file://${folder}"\nshared = true\nnodes = ["a"]`],
  copies: ["through a peer, with second copies", (folder) => `url = "file://${folder}"\nnodes = ["a"]`],
};

const work = temporaryFolder("origin");

async function startCluster(originSection) {
  const cluster = await FarmCluster.create(program, ["a", "b"]);
  const [a, b] = cluster.nodes;
  a.section = "slots = 0";
  b.role = "learner";

  // Like a share, the folder is a mount of its own. Otherwise b would publish with hard links, and write nothing.
  const origin = join(cluster.folder, "origin");
  mkdirSync(origin);
  await run("mount", ["--bind", origin, origin]);
  atExit(() => execFileSync("umount", ["--lazy", origin]));

  cluster.settings = `${SETTINGS}\n[origin]\n${originSection(origin)}`;
  await cluster.form();
  cluster.entry = b;
  await b.encoders();
  cluster.keepsCopies = !cluster.settings.includes("shared = true");
  return cluster;
}

/** `number` makes the file unique. */
async function makeVideo(number, seconds, mbit) {
  const file = join(work, `video-${number}.mp4`);
  const frames = `testsrc2=s=192x108:r=${FPS}:d=${seconds},hue=h=${number}`;
  const rate = `-b:v ${mbit}M -maxrate ${mbit}M -bufsize ${mbit}M -x264-params filler=1`;
  const codec = `-c:v libx264 -preset ultrafast -g ${FPS} -pix_fmt yuv420p ${rate}`.split(" ");
  await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", frames, ...codec, file]);
  return file;
}

/** Second copies are made after a file is ready, and must not slow down the next measurement. */
async function waitForSecondCopies(cluster) {
  const areComplete = async () => {
    const { nodes, total } = await cluster.api("storage");
    return sum(nodes.map(({ disk }) => disk?.second_copies_bytes ?? 0)) >= total.renditions_bytes + total.proxies_bytes;
  };
  if (cluster.keepsCopies) await until("all files have second copies", areComplete, 300, 200);
}

/** Times `render`, and measures how much b has published meanwhile, and how long that took. */
async function measure(cluster, render) {
  const names = ["reelmesh_published_bytes_total", "reelmesh_publish_unit_duration_seconds_sum"];
  const totals = () => Promise.all(names.map(async (name) => (await cluster.metric(name)) || 0));
  const before = await totals();
  await prepareMachine();

  const began = performance.now();
  const item = await render();
  const seconds = (performance.now() - began) / 1000;

  console.log(
    `${Math.round(process.uptime())} s: ${item.filename ?? "a subclip"}, ${cluster.title}: ${seconds.toFixed(2)} s`,
  );

  await waitForSecondCopies(cluster);
  const [bytes, publishingSeconds] = (await totals()).map((total, index) => total - before[index]);
  return { item, seconds, bytes, publishingSeconds };
}

const addVideo = async (cluster, file) => waitUntilRendered(cluster, `videos/${await cluster.send(file)}`, POLLING);

async function measureVideo(cluster, file) {
  const result = await measure(cluster, () => addVideo(cluster, file));
  assert.equal(result.item.encoded_because, null);

  const { videos } = await renditionsOf(new URL(result.item.hls_url, cluster.entry.url));
  return { ...result, segments: (await Promise.all(videos.map(segmentsOf))).flat().length };
}

/** Each round's subclip ends a frame earlier, so that it is rendered again. */
async function measureSubclip(cluster, round) {
  const subclip = { in_frame: 0, out_frame: SUBCLIP_SECONDS * FPS - round, original_quality: true, render: true };
  return measure(cluster, async () => {
    const { id } = await cluster.post(`videos/${cluster.largeVideo}/clips`, subclip);
    return waitUntilRendered(cluster, `clips/${id}`, POLLING);
  });
}

const clusters = [];
const large = await makeVideo(0, SUBCLIP_SECONDS, (options["subclip-mb"] * 8) / SUBCLIP_SECONDS);
for (const [key, [title, originSection]] of Object.entries(VARIANTS)) {
  const cluster = await startCluster(originSection);
  cluster.title = title;
  cluster.largeVideo = (await addVideo(cluster, large)).id;
  await waitForSecondCopies(cluster);
  clusters.push([key, cluster]);
}

const inEach = (number, action) =>
  measureRound(
    clusters.map(([key, cluster]) => [key, () => action(cluster)]),
    number,
  );
const [videoRounds, subclipRounds] = [[], []];
for (let number = 0; number < options.rounds; number += 1) {
  const file = await makeVideo(number + 1, options.seconds, VIDEO_MBIT);
  videoRounds.push(await inEach(number, (cluster) => measureVideo(cluster, file)));
  rmSync(file);
  subclipRounds.push(await inEach(number, (cluster) => measureSubclip(cluster, number)));
}

function rowsOf(title, rounds) {
  return Object.entries(VARIANTS).map(([key, [variant]]) => {
    const medianOf = (field) => median(rounds.map((round) => round[key][field]));
    const ratio = median(rounds.map((round) => round[key].seconds / round.direct.seconds));
    return [
      `${title}, ${(medianOf("bytes") / 1e6).toFixed(0)} MB`,
      variant,
      medianOf("seconds").toFixed(2),
      `${ratio.toFixed(2)}${ratio > TARGET ? " (missed)" : ""}`,
      medianOf("publishingSeconds").toFixed(2),
      rounds.map((round) => round[key].seconds.toFixed(2)).join(", "),
    ];
  });
}

console.log(`Medians of ${options.rounds} alternating rounds. The target is a ratio of at most ${TARGET}.`);
console.log("Publishing is the sum over all jobs, so it can overlap with rendering and with itself.");
printTable(
  ["Work", "Origin", "Seconds", "Ratio", "Seconds of publishing", "Seconds of each round"],
  [
    ...rowsOf(`Upload to ready, ${videoRounds[0].direct.segments} segments`, videoRounds),
    ...rowsOf("Lossless subclip, request to ready", subclipRounds),
  ],
);
process.exit(0);
