// Runs the main job at a studio's sizes, on three nodes without shared storage: a three-hour video, 8K frames with 16
// slots, 32 audio channels, and each kind of output above 4 GiB. No large job may reserve much more disk space than it uses.
//
//   node tests/system/long/media/real-sizes.mjs PROGRAM [--part NAME]... [--mebibytes 4096] [--hours 3]
//
// Each part has a new cluster, which is deleted before the next, so that the test needs at most 40 GB of disk.
// Use smaller sizes only to work on the test itself.
//
// @setup test
// @required
// @alone
// @minutes 90
// @seconds 1200
// @covers node/render/src/sandbox node/render/src/task node/render/src/runner node/render/src/process
// @covers crates/catalog/src/render/file_pieces.rs crates/catalog/src/render/scheduler/estimate.rs
// @covers crates/worker/src/write/pieces.rs crates/worker/src/jobs/file crates/container/src/mp4 node/storage/src/origin

import assert from "node:assert/strict";
import { rmSync, statSync } from "node:fs";
import { basename } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { writeInFolder } from "../../../support/files.mjs";
import { run } from "../../../support/process.mjs";
import { FPS } from "../../../support/pulls/timecode.mjs";
import { edl } from "../../../support/pulls/timelines.mjs";
import { DiskUse } from "../../../support/real-sizes/disk-use.mjs";
import { FOOTAGE, Footage, START } from "../../../support/real-sizes/footage.mjs";
import { filesIn, Studio } from "../../../support/real-sizes/studio.mjs";

const HANDLES = 12;
const [WHOLE, IN_PIECES] = [{ isInPieces: false }, { isInPieces: true }];

const usage = "real-sizes.mjs PROGRAM [--part NAME] [--mebibytes N] [--hours N]";
const [options, program] = readArguments(usage, { part: [], mebibytes: 4096, hours: 3 });
const largeBytes = options.mebibytes * 2 ** 20;

const say = (text) => console.log(`${Math.round(process.uptime())} s: ${text}`);

/** Makes a video whose outputs are large, also without its first and last second. */
const makeLarge = (studio, kind, stem) =>
  Footage.create(kind, studio.path(stem), Math.ceil(largeBytes / kind.bytesPerSecond) + 3);

/** The range of subclips and pulls, in seconds. */
const inner = ({ seconds }) => ({ from: 1, to: seconds - 1 });

function assertLarge(file) {
  const { size } = statSync(file);
  assert.ok(size > largeBytes, `${file} has only ${size} bytes`);
  say(`${basename(file)} has ${size} bytes`);
}

/** Uploads `footage`, or the card that contains it, and deletes the local file. */
async function upload(studio, footage, path = footage.file) {
  say(`${basename(footage.file)} has ${footage.seconds} s`);
  await studio.cli(`upload ${path} --wait`);
  rmSync(footage.file);
  say("the video is ready");
}

/** Checks the downloaded proxy `file`, its delivered copy and its second copy. */
async function checkProxy(studio, footage, file) {
  await footage.assertIn(file);
  await studio.assertCopies(file);
  rmSync(file);
  say("it is complete, delivered and copied to a second node");
}

async function pull(studio, footage, { preset, isStored }) {
  const { from, to } = inner(footage);
  const source = { name: basename(footage.file), reel: "AX", start: START };
  const event = { source, first: from * FPS + HANDLES, length: (to - from) * FPS - 2 * HANDLES };
  writeInFolder(studio.path("cut.edl"), edl([event]));

  const command = `pull cut.edl -o Pulls --handles ${HANDLES}`;
  await (preset ? studio.render(`${command} --preset ${preset}`, IN_PIECES) : studio.render(command, WHOLE));
  const [file] = filesIn(studio.path("Pulls"), ".mov");
  assertLarge(file);
  await footage.assertIn(file, { from, to, isCopy: !preset });
  if (isStored) await studio.secondCopy(largeBytes);
}

/** For each part, the slots of nodes b and c, and its steps. With one rendering node, a proxy is one job. */
const PARTS = {
  // The four commands at the top of the README.
  card: {
    slots: [2, 2],
    async run(studio) {
      const footage = await makeLarge(studio, FOOTAGE.pcm, "A001/A001C001");
      await upload(studio, footage, "A001");
      await studio.render("proxies create --card A001 --wait", IN_PIECES);
      say("the proxy is ready");

      await studio.cli("download --card A001 --proxies -o proxies.zip");
      await run("python3", ["-m", "zipfile", "--extract", "proxies.zip", "proxies"], { cwd: studio.folder });
      rmSync(studio.path("proxies.zip"));
      const [file] = filesIn(studio.path("proxies"), ".mov");
      assertLarge(file);
      await checkProxy(studio, footage, file);

      await pull(studio, footage, { isStored: false });
    },
  },
  "whole-proxy": {
    slots: [2, 0],
    async run(studio) {
      const footage = await makeLarge(studio, FOOTAGE.flac, "concert");
      await studio.uploadWithoutPlayback(footage.file);
      await studio.render("proxies create concert.mkv -o proxy.mov", WHOLE);
      assertLarge(studio.path("proxy.mov"));
      await checkProxy(studio, footage, studio.path("proxy.mov"));
    },
  },
  "8k-master": {
    slots: [16, 0],
    preset: "dnxhr-hq",
    async run(studio) {
      const footage = await Footage.create(
        FOOTAGE["8k"],
        studio.path("landscape"),
        Math.ceil(largeBytes / FOOTAGE["8k"].bytesPerSecond),
      );
      await upload(studio, footage);
      await studio.render("proxies create landscape.mov --preset dnxhr-hq -o master.mov", WHOLE);
      assertLarge(studio.path("master.mov"));
      await checkProxy(studio, footage, studio.path("master.mov"));
    },
  },
  subclip: {
    slots: [2, 0],
    async run(studio) {
      const footage = await makeLarge(studio, FOOTAGE.uncompressed, "plate");
      await upload(studio, footage);

      const { from, to } = inner(footage);
      const file = studio.path("subclip.mov");
      await studio.cli(`subclips create plate.mov --in ${from}s --out ${to}s --mode original -o subclip.mov`);
      assertLarge(file);
      await footage.assertIn(file, { from, to, isCopy: true });
      await studio.assertCopies(file);
    },
  },
  // A copy from Matroska stores its audio as PCM.
  "stored-pull": {
    slots: [2, 0],
    async run(studio) {
      const footage = await makeLarge(studio, FOOTAGE.flac, "concert");
      await studio.uploadWithoutPlayback(footage.file);
      await pull(studio, footage, { isStored: true });
    },
  },
  "encoded-pull": {
    slots: [2, 2],
    async run(studio) {
      const footage = await makeLarge(studio, FOOTAGE.flac, "concert");
      await studio.uploadWithoutPlayback(footage.file);
      await pull(studio, footage, { preset: "prores-hq", isStored: true });
    },
  },
  "three-hours": {
    slots: [2, 2],
    async run(studio) {
      const footage = await Footage.create(FOOTAGE.tiny, studio.path("lecture"), Math.round(options.hours * 3600));
      await upload(studio, footage);
      await studio.render("proxies create lecture.mov -o proxy.mov --force", IN_PIECES);
      await checkProxy(studio, footage, studio.path("proxy.mov"));
    },
  },
};

for (const name of options.part.length > 0 ? options.part : Object.keys(PARTS)) {
  assert.ok(name in PARTS, `the parts are ${Object.keys(PARTS).join(", ")}`);
  say(`--- ${name}`);
  const studio = await Studio.open(program, PARTS[name]);
  const diskUse = new DiskUse(studio.nodes);
  await PARTS[name].run(studio);
  for (const estimate of diskUse.check(largeBytes / 4)) say(estimate);

  const failed = (await studio.jobs()).filter(({ failure }) => failure);
  assert.deepEqual(failed, [], "no job has failed");
  await studio.remove();
}
say("all parts passed");
