// Checks the script budgets. A page's size is that of the gzipped scripts which it needs for its first paint.

import { existsSync, readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";

const DIST = new URL("../dist/", import.meta.url);
const TEAM_BUDGET_BYTES = 100_000;
const GUEST_BUDGET_BYTES = 35_000;

if (!existsSync(new URL("index.html", DIST))) {
  console.error("size: there is no dist/index.html; run `npm run build` first");
  process.exit(2);
}

const read = (file) => readFileSync(new URL(file, DIST), "utf8");
const kilobytes = (bytes) => `${(bytes / 1000).toFixed(1)} kB`;

function scriptsOf(html) {
  const scripts = Array.from(read(html).matchAll(/<script[^>]+src="\/([^"]+\.js)"/g), ([, file]) => file);
  if (scripts.length === 0) throw new Error(`${html} loads no script`);
  return scripts;
}

function withImports(scripts) {
  const files = new Set(scripts);
  // The loop also visits the files that it adds.
  for (const file of files)
    for (const [, name] of read(file).matchAll(/(?:from|import)\s*"\.\/([^"]+\.js)"/g))
      files.add(`assets/${name}`);
  return [...files];
}

const videoScripts = JSON.parse(read("routes.json")).video.filter((file) => file.endsWith(".js"));
const pages = [
  ["library", scriptsOf("index.html"), TEAM_BUDGET_BYTES],
  ["video page", [...scriptsOf("index.html"), ...videoScripts], TEAM_BUDGET_BYTES],
  ["guest page", scriptsOf("review.html"), GUEST_BUDGET_BYTES],
];

for (const [page, scripts, budget] of pages) {
  const files = withImports(scripts);
  const size = files.reduce((sum, file) => sum + gzipSync(read(file), { level: 9 }).length, 0);
  console.log(`${page}: ${kilobytes(size)} of ${kilobytes(budget)} (${files.join(", ")})`);
  if (size > budget) {
    console.error(`size: the ${page} is over its budget`);
    process.exitCode = 1;
  }
}
