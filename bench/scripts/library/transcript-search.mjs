// Measures the index of transcripts with generated speech: searches with excerpts for a page of 50, and memory.
// Targets for 10,000 hours: under 100 ms at p99, and at most 300 MB. Time in the catalogue and in HTTP isn't included.
//
//   node bench/scripts/library/transcript-search.mjs [--hours N]
//
// @build none

import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { jsonLines, run, temporaryFolder } from "../../../tests/support/process.mjs";

/** The node's caches of parsed transcripts, which the index alone doesn't have. */
const CACHES_MB = 34;

const [{ hours }] = readArguments("transcript-search.mjs [--hours N]", { hours: 10_000 });
const folder = join(temporaryFolder("transcript-search"), "index");
const cargo = ["run", "--release", "--locked", "--package", "text-search", "--example", "search_bench"];
const searches = jsonLines((await run("cargo", [...cargo, "--", folder, String(hours)])).stdout);
const totals = searches.pop();

const ms = (us) => `${(us / 1000).toFixed(1)} ms`;
for (const { search, p50_us, p99_us } of searches) console.log(`${search}: p50 ${ms(p50_us)}, p99 ${ms(p99_us)}`);
const diskBytes = readdirSync(folder).reduce((sum, name) => sum + statSync(join(folder, name)).size, 0);
console.log(`${hours} hours: indexed in ${totals.build_s} s, ${Math.round(diskBytes / 1e6)} MB on disk`);
console.log(`one correction: ${totals.correction_ms} ms`);
console.log(`memory: ${totals.peak_mb} MB at the peak, ${totals.mapped_mb} MB of mapped files at the end`);

for (const { search, p99_us } of searches) assert.ok(p99_us < 100_000, `${search} takes 100 ms or more at p99`);
assert.ok(totals.peak_mb + CACHES_MB <= 300, "the index and the caches need more than 300 MB");
