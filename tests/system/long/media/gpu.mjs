// Renders on stand-in GPUs with the real GStreamer elements and sandbox: detection, fallback and a mixed cluster.
//
//   node tests/system/long/media/gpu.mjs PROGRAM [--decode no] [--report yes]
//
// With `--decode no`, the GPUs only encode. The stand-ins' decoders and scaler need GStreamer 1.22.
// `--report yes` also runs `doctor --gpu`, which is slow because it renders 1080p samples.
//
// @setup test gpu
// @seconds 60
// @covers crates/worker/src/jobs/gpu crates/worker/src/encode crates/worker/src/jobs/fallback.rs node/render/src/gpu
// @covers node/render/src/sandbox tests/support/gpu

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../support/arguments.mjs";
import { makeFilm } from "../../../support/files.mjs";
import { TestCluster, TestNode } from "../../../support/node.mjs";
import { run, step, temporaryFolder } from "../../../support/process.mjs";
import { createDriver, gpuInState, render } from "../../../support/standin-gpu.mjs";
import { until } from "../../../support/wait.mjs";

const [given, program] = readArguments("gpu.mjs PROGRAM [--decode no] [--report yes]", { decode: "yes", report: "no" });
if (spawnSync("tests/support/gpu/with-gpu.sh", ["--check"], { stdio: "inherit" }).status === 3) process.exit(3);

const decodes = given.decode === "yes";
const FPS = 10;
const work = temporaryFolder("gpu");
const settings = `[limits]
disk_reserve = "64MiB"
[render]
segment = "2s"
gop = "1s"
ladder = [{ height = 180, video_kbps = 300 }, { height = 144, video_kbps = 200 }]
`;

const driver = (kind, changes = {}) => createDriver(kind, { ...(decodes ? {} : { decoder: 0, nvrtc: 0 }), ...changes });
const nodeOn = (name, through) => TestNode.create(program, name, { settings, through, scansPlugins: true });
const ffmpeg = async (...words) => (await run("ffmpeg", ["-v", "error", "-xerror", ...words])).stdout;
const download = async (url) => Buffer.from(await (await fetch(url)).arrayBuffer());

/** The lines that ffmpeg's `framecrc` format writes for the packets or frames of a file. */
const list = async (file, ...options) => {
  const lines = (await ffmpeg("-i", file, ...options, "-f", "framecrc", "-")).split("\n");
  return lines.filter((line) => line.startsWith("0,"));
};

/** Checks that the top rendition decodes to `frames` frames, and that its sync samples are IDR frames. */
const checkRendition = async (playlist, frames) => {
  const url = new URL("180p/media.m3u8", playlist);
  // Each encoder has its own init segment.
  const sections = (await download(url)).toString().split("#EXT-X-MAP:").slice(1);
  const file = join(work, "section.mp4");
  let decoded = 0;
  for (const section of sections) {
    const [map, ...lines] = section.split("\n");
    const names = [map.match(/URI="([^"]+)"/)[1], ...lines.filter((line) => line && !line.startsWith("#"))];
    writeFileSync(file, Buffer.concat(await Promise.all(names.map((name) => download(new URL(name, url))))));
    decoded += (await list(file, "-fps_mode", "passthrough")).length;
    const syncSamples = (await list(file, "-c", "copy")).filter((line) => !line.includes("F=0x0"));
    const idrFrames = await list(file, "-c", "copy", "-bsf:v", "filter_units=pass_types=5");
    const times = (packets) => packets.map((line) => line.split(",")[1]);
    assert.deepEqual(times(syncSamples), times(idrFrames), "the sync samples are the IDR frames");
  }
  assert.equal(decoded, frames);
};

/** Renders a video, and checks that it is correct and that no attempt failed. `log` has the logs of its pieces. */
const renderChecked = async (node, name, seconds, size = "384x216") => {
  const file = await makeFilm(join(work, `${name}.mp4`), `testsrc2=s=${size}:r=${FPS}:d=${seconds}`, FPS);
  const result = await render(node, file);
  for (const job of result.jobs) assert.deepEqual([job.state, job.attempts], ["done", 1], job.log);
  await checkRendition(result.playlist, seconds * FPS);
  console.log(`ok: ${name}`);
  return { ...result, log: result.pieces.map(({ log }) => log).join("\n") };
};

/** Runs `test` on a new node. Its GPU has no measured speed yet, so the scheduler gives it the first piece. */
const onNewNode = async (gpu, test) => {
  const node = await nodeOn("gpu", gpu.through);
  await node.start();
  await gpuInState(node, "available");
  await test(node);
  await node.remove();
};

const doctor = async (node, ...options) => {
  const [command, ...words] = [...node.through, node.program, "--json", "doctor", "--config", node.config, ...options];
  const lines = (await run(command, words)).stdout.trim().split("\n");
  return lines.map((line) => JSON.parse(line));
};

// This node has the device files, but finds no libraries until they are copied into `libraries`.
const nvidia = await driver("nvidia");
const libraries = join(work, "libraries");
mkdirSync(libraries);
const late = await nodeOn("late", [...nvidia.through, "env", `LD_LIBRARY_PATH=${libraries}`]);
const unusable = (await doctor(late)).find(({ name }) => name === "gpu");
assert.equal(unusable.outcome, "warning");
assert.match(unusable.seen, /nvidia0 .* is unusable/);
assert.match(unusable.mend, /driver/);
await late.start();
assert.notDeepEqual((await gpuInState(late, "unusable")).problems, []);
await run("cp", ["-a", `${nvidia.folder}/.`, libraries]);

// These checks run while that node waits for its next trial.
const working = await nodeOn("doctor", nvidia.through);
const usable = (await doctor(working)).find(({ name }) => name === "gpu");
assert.match(usable.seen, /nvidia0 .* is available.*encodes H\.264 with nv/);
if (decodes) assert.match(usable.seen, /decodes H\.264, HEVC/);
if (given.report === "yes") {
  const [report] = await doctor(working, "--gpu");
  assert.match(report.gstreamer, /^1\./);
  assert.ok(report.gpus[0].comparisons.some(({ stages }) => stages.includes("encode")));
}

await onNewNode(await driver("nvidia", { sessions: 1 }), async (node) => {
  const { log } = await renderChecked(node, "session-limit", 2);
  assert.match(log, /has reached its session limit: 1 of 1 free, 2 needed/);
});

// Another program takes the only session, until its standard input is closed.
const shared = await driver("nvidia", { sessions: 1, devices: 2 });
await onNewNode(shared, async (node) => {
  const other = spawn("flock", [join(shared.folder, "sessions/0"), "sh", "-c", "echo; cat"]);
  await once(other.stdout, "data");
  const { log } = await renderChecked(node, "sessions-taken", 2).finally(() => other.stdin.end());
  assert.match(log, /Reason: No NVENC session is free/);
  const isLowered = async () => /lowered to 0/.test((await gpuInState(node, "available")).problems.join());
  await until("the session limit is lowered", isLowered, 120);
});

await gpuInState(late, "available");
assert.match((await renderChecked(late, "late-driver", 2)).log, /Using GPU nvidia0 .*encode\./);
await late.remove();

const failing = await driver("nvidia");
await onNewNode(failing, async (node) => {
  failing.configure({ fail_at: 5 });
  const { log } = await renderChecked(node, "failure-in-mid-piece", 2);
  assert.match(log, /GPU nvidia0 failed\. Retrying (with the GPU used only to .*|in software)\. Reason: \S/);
  assert.match(log, /The GPU failed to encode this video/);
  assert.doesNotMatch(log, /damaged|Reason: .*\.c\(\d+\)/);
});

if (decodes) {
  await onNewNode(await driver("nvidia", { max_decode_size: 1024 }), async (node) => {
    const { log } = await renderChecked(node, "too-large", 1, "1280x720");
    assert.match(log, /1280.720.*1024/);
    assert.match(log, /Using GPU nvidia0 .* to (scale and )?encode\./);
    assert.doesNotMatch(log, /Retrying/);
  });
}

await onNewNode(await driver("va"), async (node) => {
  const { log } = await renderChecked(node, "va-api", 50);
  assert.match(log, /Using GPU renderD128 .*encode\./);
  assert.doesNotMatch(log, /Retrying/);
});

const cluster = await TestCluster.create(program, ["gpu", "cpu1", "cpu2"], settings);
const [first] = cluster.nodes;
Object.assign(first, { through: nvidia.through, scansPlugins: true });
await cluster.form();
for (const node of cluster.nodes) await node.encoders();
for (const observer of cluster.nodes) await gpuInState(first, "available", observer);
const { playlist, pieces, log } = await renderChecked(first, "mixed-cluster", 30);
assert.match(log, /Using GPU nvidia0 /);
for (const piece of pieces) assert.ok(piece.placed_because, `${piece.kind} explains its placement`);
await step(process.execPath, ["scripts/lint-hls.mjs", playlist]);
await cluster.remove();
