// Keeps the data of the releases from expiring. Their trash and unfinished uploads have stored deadlines, ten years
// after they were recorded.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";

/** Later than the `valid_until` of all short-lived credentials, so the test and its nodes agree that these expired. */
const LATEST = Date.parse("2036-01-01T00:00:00Z");

/** Once `LATEST` has passed, sets the clock of all child processes back to it. */
export function limitClock() {
  const seconds = Math.floor((Date.now() - LATEST) / 1000);
  if (seconds <= 0) return;

  const library = `/usr/lib/${process.arch === "arm64" ? "aarch64" : "x86_64"}-linux-gnu/faketime/libfaketimeMT.so.1`;
  assert.ok(existsSync(library), "the releases' data needs libfaketime at this date; run scripts/setup.sh faults");
  Object.assign(process.env, {
    LD_PRELOAD: library,
    FAKETIME: `-${seconds}`,
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    NO_FAKE_STAT: "1",
  });
}
