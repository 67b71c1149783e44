// Compares the disk space that nodes reserve for their jobs with the space that the jobs use.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { jsonLines } from "../process.mjs";

const MAX_RATIO = 1.5;
const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/;

/** The attempts in the logs of `nodes`, each with its `job` and its estimate `disk_bytes`. */
export function attempts(nodes) {
  const logs = nodes.map(({ folder, name }) => readFileSync(join(folder, `${name}.log`), "utf8"));
  const lines = logs.flatMap((log) => log.match(/^\{.*"attempt started".*\}$/gm) ?? []);
  return jsonLines(lines.join("\n"));
}

/** The bytes below `path`. A job removes its files at any time, and they then count as empty. */
function usedBytes(path) {
  try {
    const stats = statSync(path);
    if (!stats.isDirectory()) return stats.blocks * 512;
    return readdirSync(path).reduce((sum, name) => sum + usedBytes(join(path, name)), 0);
  } catch (error) {
    if (error.code === "ENOENT") return 0;
    throw error;
  }
}

export class DiskUse {
  /** The most that each job had in its scratch folder. */
  #peaks = new Map();
  #timer;

  constructor(nodes) {
    this.nodes = nodes;
    this.#timer = setInterval(() => this.#sample(), 100);
  }

  #sample() {
    for (const scratch of this.nodes.map(({ data }) => join(data, "scratch"))) {
      for (const name of readdirSync(scratch)) {
        const job = UUID.exec(name)?.[0];
        if (job) this.#peaks.set(job, Math.max(this.#peaks.get(job) ?? 0, usedBytes(join(scratch, name))));
      }
    }
  }

  /** Stops sampling, checks the estimates of at least `minBytes`, and returns them. Smaller jobs are too quick. */
  check(minBytes) {
    clearInterval(this.#timer);
    const large = attempts(this.nodes).filter(({ disk_bytes }) => disk_bytes >= minBytes);

    return large.map(({ job, disk_bytes }) => {
      const used = this.#peaks.get(job) ?? 0;
      const text = `job ${job} reserved ${disk_bytes} bytes, and used ${used}`;
      assert.ok(disk_bytes <= MAX_RATIO * used, text);
      return text;
    });
  }
}
