// Measures how soon any second of a one-hour 1080p30 video plays, while the node is still rendering that video.
// Exits with 1 if the target is missed.
//
//   node bench/scripts/playback/seek.mjs PROGRAM CLIP [--formats mp4,mov,mxf,ts] [--clients NAME,NAME] [--seeks 3]
//                               [--kbps 4000] [--keep-top never] [--seed 1]
//
// The clients are largest, smallest, multivariant, segment, gstreamer and browser. They run in the given order, each
// at its own positions, so only the first one finds second 0 unrendered. At 4000 kbit/s, a run needs 6 GB of disk.
//
// @setup bench players footage
// @build release
// @args target/footage/clip-60s-1080p30.mp4

import assert from "node:assert/strict";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { cpus } from "node:os";
import { createInterface } from "node:readline";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { seeded } from "../../../tests/support/chance.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { start } from "../../../tests/support/process.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { CLIENTS, PLAY_SECONDS } from "../../support/seek-clients.mjs";
import { DURATION_S, FORMATS, makeSource } from "../../support/seek-sources.mjs";

const TARGET_S = 3;
/** The background render doesn't get this far during a run. */
const FIRST_MINUTE = 10;

const [options, program, clip] = readArguments("seek.mjs PROGRAM CLIP [OPTIONS]", {
  formats: Object.keys(FORMATS).join(),
  clients: Object.keys(CLIENTS).join(),
  seeks: 3,
  kbps: 4000,
  "keep-top": "never",
  seed: 1,
});

function select(option, known) {
  const names = options[option].split(",");
  for (const name of names) assert.ok(name in known, `--${option} accepts ${Object.keys(known).join(", ")}`);
  return names;
}
const [formats, clients] = [select("formats", FORMATS), select("clients", CLIENTS)];

/** Ascending seconds for each client. Each is in another minute, and so beyond what was prefetched for the others. */
function choosePositions() {
  const { below } = seeded(options.seed);
  const minutes = Array.from({ length: DURATION_S / 60 - FIRST_MINUTE }, (_, index) => FIRST_MINUTE + index);
  assert.ok(options.seeks * clients.length <= minutes.length, `all clients together can seek ${minutes.length} times`);
  const next = () => minutes.splice(below(minutes.length), 1)[0] * 60 + below(15);
  return clients.map(() => Array.from({ length: options.seeks }, next).sort((a, b) => a - b));
}

/** Uploads `file`. Returns the video once all of it can be played, and the seconds since the end of the upload. */
async function upload(node, file) {
  const child = start(program, ["upload", "--json", "--server", node.url, file]);
  const exited = once(child, "exit");
  let uploaded;
  for await (const line of createInterface({ input: child.stdout })) {
    const { event, video } = JSON.parse(line);
    if (event === "uploaded") uploaded = { id: video, at: performance.now() };
  }
  assert.deepEqual(await exited, [0, null], "the upload succeeds");
  const whenSeekable = async () => {
    const video = await fetchJson(`${node.url}/api/v1/videos/${uploaded.id}`);
    assert.equal(video.error, null);
    return video.seekable && video.hls_url && video;
  };
  const video = await until("the video is seekable", whenSeekable, 120, 20);
  return { video, seconds: (performance.now() - uploaded.at) / 1000 };
}

const cpuTimes = () => ({
  idle: sum(cpus().map(({ times }) => times.idle)),
  all: sum(cpus().flatMap(({ times }) => Object.values(times))),
});
const show = (seconds) => (seconds === undefined ? "" : `${seconds.toFixed(2)} s`);
const printRow = (title, ...cells) =>
  console.log(`  ${title.padEnd(38)}${cells.map((cell) => cell.padEnd(15)).join("")}`.trimEnd());

/** Prints the figures of one format, and returns its longest wait. */
async function measure(format) {
  const settings = `[limits]\ndisk_reserve = "64MiB"\n[render]\nkeep_top = "${options["keep-top"]}"`;
  const node = await TestNode.create(program, "seek", { settings });
  await node.start();
  await node.encoders();
  const file = await makeSource(clip, format, options.kbps, node.folder);
  const { video, seconds } = await upload(node, file);
  console.log(`\n${FORMATS[format].title}: seekable ${show(seconds)} after the end of the upload`);
  printRow("Client", "Second 0", "Seeks, median", "Slowest", `Stalls in ${PLAY_SECONDS} s`);

  const playlist = new URL(video.hls_url, node.url);
  const target = { playlist, page: `${node.url}/videos/${video.id}`, folder: node.folder };
  const positions = choosePositions();
  const before = cpuTimes();
  const waits = [];
  for (const [index, name] of clients.entries()) {
    const { start, seeks, stalls = [] } = await CLIENTS[name].measure(target, positions[index]);
    const slowest = seeks.length > 0 ? Math.max(...seeks) : undefined;
    printRow(CLIENTS[name].title, show(start), show(median(seeks)), show(slowest), stalls.join(", "));
    waits.push(start ?? 0, ...seeks);
  }
  const after = cpuTimes();
  const busyPercent = Math.round(100 * (1 - (after.idle - before.idle) / (after.all - before.all)));
  const { status, progress_permille: permille } = await fetchJson(`${node.url}/api/v1/videos/${video.id}`);
  console.log(`  ${cpus().length} cores were ${busyPercent}% busy, and ${permille / 10}% of the video is rendered.`);
  assert.equal(status, "rendering", "the background render ran until the end");
  assert.ok(permille / 1000 < (FIRST_MINUTE * 60) / DURATION_S, "the background render reached no seek position");
  rmSync(file);
  await node.remove();
  return Math.max(...waits);
}

let longest = 0;
for (const format of formats) longest = Math.max(longest, await measure(format));
console.log(`\nLongest wait: ${show(longest)}. Target: ${TARGET_S} s.`);
process.exit(longest > TARGET_S ? 1 : 0);
