// Compares the CPU time that workers use outside the GPU driver with that of software rendering, for 4K HEVC 10-bit.
//
//   node bench/scripts/media/gpu.mjs PROGRAM [--frames 50]
//
// The GPU is a stand-in, so this says nothing about a GPU's speed. Both figures cover all workers of a video, including
// its probe and posters. Exits with 1 if a goal is missed.
//
// @setup bench gpu
// @build release

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../../tests/support/process.mjs";
import { createDriver, gpuInState, render } from "../../../tests/support/standin-gpu.mjs";

const [given, program] = readArguments("gpu.mjs PROGRAM [--frames N]", { frames: 50 });
const SOURCES = [
  { name: "SDR", goalPercent: 15, primaries: "bt709", transfer: "bt709", matrix: "bt709" },
  { name: "HDR", goalPercent: 35, primaries: "bt2020", transfer: "arib-std-b67", matrix: "bt2020nc" },
];
const work = temporaryFolder("bench");
const tickMs = 1000 / Number((await run("getconf", ["CLK_TCK"])).stdout);

/** CPU time of the node's finished workers: the fields `cutime` and `cstime`. */
const workersMs = (node) => {
  const stat = readFileSync(`/proc/${node.child.pid}/stat`, "utf8");
  const [user, system] = stat.split(") ").at(-1).split(" ").slice(13, 15).map(Number);
  return (user + system) * tickMs;
};

/** CPU time inside the stand-in. Each process logs running totals. */
const driverMs = (jobs) => {
  const reports = jobs.flatMap(({ log }) => [...log.matchAll(/standin: .* pid=(\d+) driver_cpu_us=(\d+)/g)]);
  const byProcess = new Map(reports.map(([, pid, us]) => [pid, Number(us)]));
  return [...byProcess.values()].reduce((sum, us) => sum + us / 1000, 0);
};

const measure = async (file, driver) => {
  const settings = `[render]\nhardware = "${driver ? "auto" : "never"}"\ngpu_slots = 4\n`;
  const node = await TestNode.create(program, "bench", { settings, through: driver?.through ?? [] });
  await node.start();
  await (driver ? gpuInState(node, "available") : node.encoders());
  const beforeMs = workersMs(node);
  const { jobs, pieces } = await render(node, file);
  for (const { log } of driver ? pieces : []) {
    assert.match(log, /Using GPU .* to decode, scale and encode\./);
    assert.doesNotMatch(log, /Retrying/);
  }
  const ownMs = workersMs(node) - beforeMs - driverMs(jobs);
  await node.remove();
  return ownMs;
};

const driver = await createDriver("nvidia", { sessions: 16 });
for (const { name, goalPercent, primaries, transfer, matrix } of SOURCES) {
  const file = join(work, `${name}.mp4`);
  const input = ["-f", "lavfi", "-i", "testsrc2=s=3840x2160:r=25", "-frames:v", String(given.frames)];
  const codec = ["-c:v", "libx265", "-preset", "ultrafast", "-pix_fmt", "yuv420p10le", "-tag:v", "hvc1"];
  codec.push("-x265-params", "frame-threads=1");
  const colour = ["-color_primaries", primaries, "-color_trc", transfer, "-colorspace", matrix];
  await run("ffmpeg", ["-v", "error", ...input, ...codec, ...colour, file]);
  const softwareMs = await measure(file, null);
  const gpuMs = await measure(file, driver);
  const percent = Math.round((gpuMs * 100) / softwareMs);
  const times = `${Math.round(gpuMs)} ms outside the driver, ${Math.round(softwareMs)} ms in software`;
  console.log(`4K HEVC 10-bit ${name}: ${times}: ${percent} % (goal: at most ${goalPercent} %)`);
  if (percent > goalPercent) process.exitCode = 1;
}
