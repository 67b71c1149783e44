// Keeps the data of the releases from expiring. Their trash and unfinished uploads have stored deadlines, ten years
// after they were recorded.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";

/** Later than the `valid_until` of all short-lived credentials, so the test and its nodes agree that these expired. */
const LATEST = Date.parse("2036-01-01T00:00:00Z");

function fakeTime(setting) {
  const library = `/usr/lib/${process.arch === "arm64" ? "aarch64" : "x86_64"}-linux-gnu/faketime/libfaketimeMT.so.1`;
  assert.ok(existsSync(library), "the releases' data needs libfaketime; run scripts/setup.sh faults");
  return { LD_PRELOAD: library, FAKETIME: setting, FAKETIME_DONT_FAKE_MONOTONIC: "1", NO_FAKE_STAT: "1" };
}

/** Once `LATEST` has passed, sets the clock of all child processes back to it. */
export function limitClock() {
  const seconds = Math.floor((Date.now() - LATEST) / 1000);
  if (seconds > 0) Object.assign(process.env, fakeTime(`-${seconds}`));
}

/** Returns the environment of a process whose clock starts a few minutes after the recording at `date` ended. */
export function clockAt(date) {
  const start = new Date(Date.parse(date) + 10 * 60_000).toISOString();
  return { ...fakeTime(`@${start.slice(0, 19).replace("T", " ")}`), TZ: "UTC" };
}
