// The true time of one seed, and the clocks of its machines. The times of files don't follow either.

import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isRunning, killNow, run, temporaryFolder } from "../process.mjs";

const ARCHITECTURE = process.arch === "arm64" ? "aarch64" : "x86_64";
export const FAKETIME = `/usr/lib/${ARCHITECTURE}-linux-gnu/faketime/libfaketimeMT.so.1`;
export const DAY_MS = 86_400_000;

/** Compiles skip.c, and returns the library's path. */
export async function buildSkipLibrary() {
  const library = join(temporaryFolder("skip"), "skip.so");
  await run("cc", ["-shared", "-fPIC", "-O2", "-o", library, join(import.meta.dirname, "skip.c"), "-ldl"]);
  return library;
}

/**
 * Kills a node, and removes the shared memory that libfaketime frees only at a normal exit.
 * @param {import("../node.mjs").TestNode} node
 */
export async function killNode({ child }) {
  if (!isRunning(child)) return;

  await killNow(child);
  for (const name of ["faketime_shm", "sem.faketime_sem"]) rmSync(`/dev/shm/${name}_${child.pid}`, { force: true });
}

export class Clock {
  #folder;
  #skipLibrary;
  #skippedSeconds = 0;

  /**
   * @param {string} folder
   * @param {string} skipLibrary
   */
  constructor(folder, skipLibrary) {
    this.#folder = folder;
    this.#skipLibrary = skipLibrary;
    writeFileSync(join(folder, "skipped"), Int32Array.of(0));
  }

  get nowMs() {
    return Date.now() + this.#skippedSeconds * 1000;
  }

  /** The environment of a process whose clock is always right. */
  get environment() {
    return { LD_PRELOAD: this.#skipLibrary, SKIPPED_SECONDS_FILE: join(this.#folder, "skipped") };
  }

  /**
   * Returns the environment of a machine whose clock `setError` can change.
   * @param {string} name
   */
  addMachine(name) {
    this.setError(name, 0);
    return {
      ...this.environment,
      LD_PRELOAD: `${this.#skipLibrary} ${FAKETIME}`,
      FAKETIME_TIMESTAMP_FILE: join(this.#folder, `${name}.clock`),
      FAKETIME_CACHE_DURATION: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      NO_FAKE_STAT: "1",
    };
  }

  /**
   * Advances the true time. The processes have mapped the file, so it must not be truncated.
   * @param {number} seconds
   */
  skip(seconds) {
    this.#skippedSeconds += seconds;
    writeFileSync(join(this.#folder, "skipped"), Int32Array.of(this.#skippedSeconds), { flag: "r+" });
  }

  /**
   * Sets a machine's wall clock ahead of the true time, or behind it. A running node sees that within two seconds.
   * @param {string} name
   * @param {number} days
   */
  setError(name, days) {
    const file = join(this.#folder, `${name}.clock`);
    writeFileSync(`${file}.new`, `${days < 0 ? "" : "+"}${days}d\n`);
    renameSync(`${file}.new`, file);
  }
}
