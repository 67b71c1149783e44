// Compares the fixed costs of a shoot day with the strongest peer: many short clips with tuned ffmpeg, and a card of
// small files and one large file with `rsync --fsync`, the latter also over SSH. Run it on an idle machine.
//
//   node bench/scripts/ingest/shoot-day.mjs PROGRAM [--parts clips,card,large] [--rounds 5] [--scale 1] [--no-peer]
//     [--older BINARY] [--no-older]
//
// `--older`, or the variable OLDER, names the released binary that is measured too.
// `--scale 10` uses ten times as many clips and small files, which shows whether the time per item stays the same.
//
// @setup bench older sshd
// @build release
// @args --older "${OLDER:-target/older/release}"

import { randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { removeFolder, run, stop, temporaryFolder } from "../../../tests/support/process.mjs";
import { median, sum } from "../../../tests/support/statistics.mjs";
import { pause } from "../../../tests/support/wait.mjs";
import {
  formatRatios,
  measureRound,
  prepareMachine,
  printTable,
  releasedBinary,
  SETTLE_MS,
} from "../../support/comparison.mjs";
import { watchMemory } from "../../support/process-usage.mjs";
import { startDaemon, startSshServer } from "../../support/rsync-servers.mjs";
import { renderSmallest } from "../../support/tuned-ffmpeg.mjs";

const CLIPS = 40;
const SMALL_FILES = 2000;
/** A card has at most 10,000 files. */
const CARD_FILES_MAX = 8000;
const SMALL_FILE_BYTES = 64 << 10;
const FFMPEG_PROCESSES = 2;
/** OpenSSH's fastest cipher on a CPU with AES instructions. Its default is ChaCha20. */
const AES = "aes128-gcm@openssh.com";
const SETTINGS = `[render]
keep_top = "never"
hardware = "never"
ladder = [{ height = 360, video_kbps = 800 }]`;

const defaults = { parts: "clips,card,large", rounds: 5, scale: 1, "no-peer": false, older: "", "no-older": false };
const [options, program] = readArguments("shoot-day.mjs PROGRAM [OPTIONS]", defaults);
const older = releasedBinary(options);
const scratch = temporaryFolder("shoot-day");

const seconds = async (work) => {
  await prepareMachine();
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
};

/** Creates the folder of a card in `folder`. */
const cardIn = (folder, number = 0) => {
  mkdirSync(join(folder, `A00${number}`), { recursive: true });
  return join(folder, `A00${number}`);
};
const filesIn = (folder) =>
  readdirSync(folder).flatMap((card) => readdirSync(join(folder, card)).map((name) => join(folder, card, name)));

/** Runs `work` on each item, `width` at a time. */
async function inParallel(items, width, work) {
  const queue = items.values();
  const worker = async () => {
    for (const item of queue) await work(item);
  };
  await Promise.all(Array.from({ length: width }, worker));
}

/** Writes `count` clips of 2 s. They share their video stream, but differ in their audio and so in their hash. */
async function writeClips(folder, count) {
  const video = join(scratch, "video.mp4");
  const source = "testsrc2=size=1920x1080:rate=25:duration=2";
  await run("ffmpeg", ["-y", "-f", "lavfi", "-i", source, ..."-c:v libx264 -preset superfast".split(" "), video]);
  await inParallel([...Array(count).keys()], FFMPEG_PROCESSES, (number) => {
    const tone = `sine=frequency=${200 + number}:sample_rate=48000:duration=2`;
    const file = join(folder, `take-${String(number).padStart(4, "0")}.mp4`);
    return run("ffmpeg", ["-i", video, "-f", "lavfi", "-i", tone, ..."-c:v copy -c:a aac -ac 2".split(" "), file]);
  });
}

async function ffmpeg(folder) {
  const output = temporaryFolder("hls");
  const render = (file) => renderSmallest(file, join(output, basename(file)));
  const time = await seconds(() => inParallel(filesIn(folder), FFMPEG_PROCESSES, render));
  removeFolder(output);
  return time;
}

/** Returns the peer that copies a folder with rsync to the server that `startServer` starts. */
const rsyncTo = (startServer) => async (folder, keepsFiles) => {
  const output = temporaryFolder("rsync");
  const { server, destination } = await startServer(output);
  const time = await seconds(() => run("rsync", ["-r", "--fsync", folder, ...destination]));
  await stop(server);
  if (!keepsFiles) removeFolder(output);
  return time;
};

/** Uploads the cards in `folder` to a new node. Returns the time, and the node's peak memory. */
async function reelmesh(binary, folder, { flags, keepsFiles }) {
  const node = await TestNode.create(binary, "bench", { settings: SETTINGS });
  await node.start();
  await node.encoders();
  await pause(SETTLE_MS);
  const cards = readdirSync(folder).map((name) => join(folder, name));
  const time = await seconds(() => run(binary, ["upload", ...flags, "--server", node.url, ...cards]));
  // The kernel keeps the peak, so no sampling needs to compete with the node.
  const mebibytes = watchMemory(node.child.pid)().node;
  const { items } = await fetchJson(`${node.url}/api/v1/cards`);
  const [stored, files] = [sum(items.map((card) => card.videos + card.other_files)), filesIn(folder).length];
  if (stored !== files) throw new Error(`the node has ${stored} of ${files} files`);
  await (keepsFiles ? node.stop() : node.remove());
  return { time, mebibytes };
}

const PARTS = {
  clips: {
    title: `${CLIPS * options.scale} clips of 2 s, upload to ready`,
    flags: ["--wait"],
    peers: [{ name: "ffmpeg", measure: ffmpeg, target: 1 }],
    write: (folder) => writeClips(cardIn(folder), CLIPS * options.scale),
  },
  card: {
    title: `${SMALL_FILES * options.scale} files of 64 KiB on cards`,
    flags: [],
    // Without a journal, ext4 skips the inodes that were freed in the last minutes, one at a time and for each new
    // file. Deleting one run's files would slow down the next run, so they stay until the script ends.
    keepsFiles: true,
    peers: [{ name: "rsync", measure: rsyncTo(startDaemon), target: 0.4 }],
    async write(folder) {
      await writeClips(cardIn(folder), 1);
      for (let number = 0; number < SMALL_FILES * options.scale; number += 1) {
        const card = cardIn(folder, Math.floor(number / CARD_FILES_MAX));
        writeFileSync(join(card, `file-${number}.bin`), randomBytes(SMALL_FILE_BYTES));
      }
    },
  },
  large: {
    title: "one file of 1 GiB",
    flags: [],
    peers: [
      { name: "rsync over SSH", measure: rsyncTo(startSshServer), target: 0.8 },
      { name: "rsync over SSH with AES", measure: rsyncTo((output) => startSshServer(output, AES)), target: 0.8 },
      { name: "rsync", measure: rsyncTo(startDaemon), target: 0.7 },
    ],
    write: (folder) => run("dd", ["if=/dev/urandom", `of=${join(cardIn(folder), "large.bin")}`, "bs=4M", "count=256"]),
  },
};

const names = options.parts.split(",");
if (!names.every((name) => Object.hasOwn(PARTS, name)) || !(options.rounds >= 1)) {
  console.error(`--rounds must be at least 1, and --parts a list of: ${Object.keys(PARTS).join(", ")}`);
  process.exit(2);
}

const rows = [];
for (const name of names) {
  const { title, keepsFiles, peers, write } = PARTS[name];
  const folder = join(scratch, name);
  await write(folder);

  const programs = [["ours", () => reelmesh(program, folder, PARTS[name])]];
  for (const peer of options["no-peer"] ? [] : peers) {
    programs.push([peer.name, async () => ({ time: await peer.measure(folder, keepsFiles) })]);
  }
  if (older) programs.push(["released", () => reelmesh(older, folder, PARTS[name])]);

  const rounds = [];
  while (rounds.length < options.rounds) {
    const round = await measureRound(programs, rounds.length);
    rounds.push(round);
    const times = programs.map(([key]) => `${key} ${round[key].time.toFixed(2)} s`);
    console.log(`${name}, round ${rounds.length}: ${times.join(", ")}`);
  }
  removeFolder(folder);

  const has = (key) => key in rounds[0];
  const time = (key) => (has(key) ? `${median(rounds.map((round) => round[key].time)).toFixed(2)} s` : "");
  const memory = Math.max(...rounds.map(({ ours }) => ours.mebibytes)).toFixed(0);
  for (const { name: peer, target } of peers) {
    const ratio = (key) =>
      has(key) && has(peer) ? formatRatios(rounds.map((round) => round[key].time / round[peer].time)) : "";
    const times = [time("ours"), time("released"), has(peer) ? `${peer}, ${time(peer)}` : ""];
    rows.push([title, ...times, ratio("ours"), ratio("released"), target.toFixed(2), `${memory} MiB`]);
  }
}
printTable(["Work", "Reelmesh", "Released", "Peer", "Ratio", "Released ratio", "Target", "Node's peak memory"], rows);
