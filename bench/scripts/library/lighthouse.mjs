// Runs Lighthouse with its throttled phone profile on the library, a video and the page of a link of a new node. Prints the median of RUNS
// runs (5) for each figure, and the score of each category. Run it on an idle machine.
// Target: the largest contentful paint within 2 s, and within 1.6 s for guests.
//
// Lighthouse makes the CPU four times slower to imitate a phone. That is too much for a slow machine, so the factor follows
// Lighthouse's own benchmark.
//
//   [RUNS=5] [VIDEOS=6] node bench/scripts/library/lighthouse.mjs [PROGRAM]
//
// @setup bench
// @build release

import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { makeReel } from "../../../tests/support/files.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run } from "../../../tests/support/process.mjs";
import { median } from "../../../tests/support/statistics.mjs";

process.chdir(join(import.meta.dirname, "../../.."));
const [program = "target/release/reelmesh"] = process.argv.slice(2);
const runs = Number(process.env.RUNS ?? 5);
const chromium = [
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
].find(existsSync);
const AUDITS = {
  "first paint ms": "first-contentful-paint",
  "largest paint ms": "largest-contentful-paint",
  "interactive ms": "interactive",
  "blocked ms": "total-blocking-time",
  "layout shift": "cumulative-layout-shift",
};

/** Benchmark index of the phone that Lighthouse imitates, by the presets of Chrome's developer tools. */
const PHONE_INDEX = 264;

const node = await TestNode.create(program, "lighthouse");
const reel = await makeReel(program, join(node.folder, "reel.mp4"), 8);
await node.start();
// Fill the window with videos, so that the largest contentful paint is one of their images.
for (let number = 1; number <= Number(process.env.VIDEOS ?? 6); number += 1) {
  const file = join(node.folder, `Take ${number}.mp4`);
  copyFileSync(reel, file);
  await run(program, ["upload", file, "--server", node.url, "--wait"]);
}
const { items } = await fetchJson(`${node.url}/api/v1/videos?limit=1`);
const pages = {
  library: `${node.url}/`,
  video: `${node.url}/videos/${items[0].id}`,
};
const link = await fetchJson(`${node.url}/api/v1/shares`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({
    title: "Take",
    items: [{ video: items[0].id }],
    comments: true,
    verdicts: true,
  }),
}).catch(() => null);
// Older programs have no links.
if (link) pages.link = link.url;

/** The report on one visit of `url`, on a CPU that is `slowdown` times slower. */
function report(url, slowdown) {
  const out = join(node.folder, "report.json");
  const options = [
    url,
    "--quiet",
    "--only-categories=performance,accessibility,best-practices",
    "--chrome-flags=--headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --disable-background-networking",
    `--throttling.cpuSlowdownMultiplier=${slowdown}`,
    "--output=json",
    `--output-path=${out}`,
  ];
  execFileSync(
    "npm",
    [
      "exec",
      "--yes",
      "--package=lighthouse@12.8.2",
      "--",
      "lighthouse",
      ...options,
    ],
    {
      env: {
        ...process.env,
        CHROME_PATH: process.env.CHROME_PATH ?? chromium,
      },
      stdio: ["ignore", "ignore", "inherit"],
    },
  );
  return JSON.parse(readFileSync(out, "utf8"));
}

const { benchmarkIndex } = report(pages.library, 4).environment;
const slowdown = Math.min(4, Math.max(1, benchmarkIndex / PHONE_INDEX));
console.log(
  `benchmark index ${benchmarkIndex}, so the CPU is made ${slowdown.toFixed(1)} times slower`,
);
for (const [page, url] of Object.entries(pages)) {
  const reports = [];
  for (let run = 0; run < runs; run += 1) reports.push(report(url, slowdown));
  console.log(`${page}, median of ${runs}:`);
  for (const [name, { title }] of Object.entries(reports[0].categories))
    console.log(
      `  ${title.padEnd(18)} ${median(reports.map((each) => each.categories[name].score * 100))}`,
    );
  for (const [name, audit] of Object.entries(AUDITS))
    console.log(
      `  ${name.padEnd(18)} ${median(reports.map((each) => each.audits[audit].numericValue)).toFixed(audit === "cumulative-layout-shift" ? 3 : 0)}`,
    );
  console.log(
    `  ${"benchmark index".padEnd(18)} ${median(reports.map((each) => each.environment.benchmarkIndex))}`,
  );
  for (const { id, title, score } of Object.values(reports[0].audits))
    if (score !== null && score < 0.9 && process.env.VERBOSE)
      console.log(`    ${id}: ${title}`);
}
await node.remove();
