// Occupies the slots of a node, so that videos stay unrendered for as long as a test needs.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { atExit, run } from "../process.mjs";
import { until } from "../wait.mjs";
import { makeNumberedVideo } from "./frames.mjs";
import { processes, signalAll } from "./workers.mjs";

/** `[render]` settings with which a suspended job keeps its slot. */
export const PATIENT = 'lease = "10min"\nstall_timeout = "1h"';
/** More CPU time than the fork server or a short job uses, in ticks of 10 ms. */
const LONG_JOB_TICKS = 150;

function cpuTicks({ pid }) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
    return Number(fields[11]) + Number(fields[12]);
  } catch {
    // The process has just exited.
    return 0;
  }
}

/**
 * Starts a long video job and a long audio job on `node`, which must have one slot and be the only renderer, and
 * suspends their processes. The node then runs only probes, posters, subclips and on-demand renders.
 *
 * Returns a function that frees the slots.
 */
export async function occupySlots(cluster, node) {
  // A video with such a long GOP is rendered as a whole.
  const loop = join(cluster.folder, "loop.mp4");
  await makeNumberedVideo(loop, 0, 30, { codecs: "-c:v libx264 -preset ultrafast -g 750 -c:a aac -b:a 16k" });
  const [videos, suspended] = [[], []];
  atExit(() => signalAll(suspended, "SIGKILL"));

  const suspend = async (name, options, kind) => {
    const file = join(cluster.folder, name);
    await run("ffmpeg", ["-v", "error", "-stream_loop", "119", "-i", loop, ...options, "-c", "copy", file]);
    const video = await cluster.send(file);
    videos.push(video);
    const isLongJob = (it) =>
      it.parent === node.child.pid && cpuTicks(it) > LONG_JOB_TICKS && !suspended.some(({ pid }) => pid === it.pid);
    const find = async () =>
      (await cluster.runningOn(node.name)).some((job) => job.video === video && kind.test(job.kind)) &&
      processes().find(isLongJob);
    suspended.push(await until(`a job of ${name} is running`, find, 120));
    signalAll(suspended, "SIGSTOP");
    const isAlone = async () => (await cluster.runningOn(node.name)).length === suspended.length;
    await until(`the other jobs of ${name} are done`, isAlone, 120);
  };
  await suspend("long-video.mp4", ["-an"], /^piece/);
  // The first two audio pieces are short.
  await suspend("long-audio.mp4", [], /^audio-000[2-9]/);

  return async () => {
    assert.equal(processes().filter(({ pid }) => suspended.some((it) => it.pid === pid)).length, suspended.length);
    signalAll(suspended.splice(0), "SIGCONT");
    await cluster.cli("rm", "--permanently", ...videos);
  };
}
