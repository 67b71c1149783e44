// Builds the portable worker, and renders with it from a read-only share, as an unprivileged user in a root that has
// only glibc and a shell.
//
//   node tests/system/long/media/portable.mjs PROGRAM
//
// @root
// @setup media sequences conda
// @required
// @seconds 60
// @covers packaging/portable node/render/src/process/command.rs crates/worker/src/stage/overlays/pango.rs
// @covers crates/worker/src/jobs/thumbnails/poster protocol/src/media/elements.rs

import assert from "node:assert/strict";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import { assertFrames, decode, FRAME_RATE } from "../../../support/farm/frames.mjs";
import { enterNamespaces } from "../../../support/farm/namespaces.mjs";
import { Root } from "../../../support/farm/root.mjs";
import { NOBODY } from "../../../support/farm/workers.mjs";
import { makeFilm } from "../../../support/files.mjs";
import { failsWith, isRunning, run, start, step, stop, temporaryFolder } from "../../../support/process.mjs";
import { readBurnIns } from "../../../support/sequences/review-file.mjs";
import { until } from "../../../support/wait.mjs";

/** Their formats are listed in docs/reference/portable-worker.md. */
const MISSING = ["amrwbdec", "av1dec", "dvdemux", "openjpegdec", "theoradec", "theoraparse"];
const GLIBC = ["libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "libresolv.so.2", "librt.so.1"];
const TOOLS = ["/bin/sh", "/usr/bin/env", "/usr/bin/readlink"];
const SECONDS = 4;

const [, binary] = readArguments("portable.mjs PROGRAM");
process.umask(0o022);

// The build needs the network, so it runs before the script restarts in its namespaces.
if (!process.env.REELMESH_FARM_INSIDE) {
  const folder = join(temporaryFolder("portable"), "worker");
  await step("scripts/portable.sh", [binary, folder]);
  assert.match((await failsWith(1, run("scripts/portable.sh", [binary, folder]))).stderr, /choose a new folder/);
  process.env.REELMESH_TEST_PORTABLE = folder;
}
const program = await enterNamespaces(binary, { keepsTmp: true });
const cluster = await FarmCluster.startWithoutSlots(program, ["voter"]);
const token = await cluster.createPoolToken("night");

const linked = (await run("ldd", TOOLS)).stdout.match(/\/\S+(?= \(0x)/g);
const libraries = dirname(linked.find((path) => path.endsWith("/libc.so.6")));
const files = new Set([...TOOLS, ...linked, ...GLIBC.map((name) => join(libraries, name))]);
mkdirSync("/run/image");
await run("cp", ["--parents", "--dereference", ...files, "/run/image"]);

const root = await Root.create("farm", "/run/image");
await root.bind(process.env.REELMESH_TEST_PORTABLE, "/share/version 1", { isReadOnly: true });
await root.bind(token.file, "/share/night.token", { isReadOnly: true });
symlinkSync("version 1", join(root.path, "share/current"));

console.log("The worker joins, and lacks only the documented elements.");
const words = ["/share/current/reelmesh", "work", "--join-file", "/share/night.token"];
const worker = start(...root.command(words, { user: NOBODY }), { stdio: ["ignore", "inherit", "inherit"] });
const findWorker = async () => {
  assert.ok(isRunning(worker), "the worker exited");
  // The elements arrive with its first status report, after it has joined.
  return (await cluster.workers("night")).find(({ missing_elements }) => missing_elements.length > 0);
};
const record = await until("the worker has joined", findWorker, 120);
assert.deepEqual(record.missing_elements.map(({ name }) => name).sort(), MISSING);

console.log("It renders HLS and edit proxies.");
const numbered = await cluster.upload(SECONDS);
await cluster.assertRendered(numbered);
for (const preset of ["prores-proxy", "dnxhr-lb"]) {
  const file = join(cluster.folder, `${preset}.mov`);
  await cluster.cli("proxies", "create", numbered, "--preset", preset, "-o", file);
  await assertFrames(file, 1, 0, SECONDS * FRAME_RATE);
}

console.log("It renders posters.");
const source = await makeFilm(join(cluster.folder, "grey.mp4"), "color=0x404040:s=1280x720:r=25:d=0.4", 25);
const grey = await cluster.waitUntilReady(await cluster.send(source));
assert.ok(grey.thumbnails.length > 0, JSON.stringify(grey.warnings));
for (const { url, webp_url, width, height } of grey.thumbnails) {
  for (const [extension, path] of Object.entries({ jpg: url, webp: webp_url })) {
    const file = join(cluster.folder, `poster.${extension}`);
    writeFileSync(file, Buffer.from(await (await fetch(new URL(path, cluster.entry.url))).arrayBuffer()));
    const pixels = await decode(file, ["-pix_fmt", "gray", "-f", "rawvideo"]);
    assert.equal(pixels.length, width * height, path);
    assert.ok(Math.abs(pixels[0] - 0x40) < 8, `${path} has the grey level ${pixels[0]}`);
  }
}

console.log("It draws burn-ins with its own fonts.");
const review = join(cluster.folder, "review.mp4");
await cluster.cli("proxies", "presets", "set", "dailies", "--from", "review", "--text", "bottom-right=100{frame}");
await cluster.cli("proxies", "create", grey.id, "--preset", "dailies", "-o", review);
const expected = Array.from({ length: 10 }, (_, frame) => `100${frame}`);
// The first frame is the slate.
assert.deepEqual((await readBurnIns(review)).slice(1), expected);

console.log("SIGTERM reaches it through the launcher.");
assert.equal(await stop(worker), 0);
await cluster.assertNoWorkers("night");
await cluster.remove();
