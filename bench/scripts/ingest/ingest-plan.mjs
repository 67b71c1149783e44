// Measures `POST /ingest/plan` for 10,000 and 100,000 files, including the JSON in both directions on the node. It
// fails if the larger plan takes more than 2 s, or more than twelve times as long. `shoot-day.mjs` measures the upload
// of small files.
//
//   node bench/scripts/ingest/ingest-plan.mjs PROGRAM [--rounds 7]
//
// @build release

import assert from "node:assert/strict";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { pause } from "../../../tests/support/wait.mjs";

const LIMIT_MS = 2000;
const GROWTH_MAX = 12;
/** A new node first tests its encoders and loads the plug-ins of its workers. */
const SETTLE_MS = 4000;

/** Of each hundred files, 94 are the frames of a shot. */
const pathInShow = (index) => {
  const shot = `sh${Math.floor(index / 100)}`;
  const others = [
    `${shot}/v001/${shot}.wav`,
    `${shot}/${shot}.cdl`,
    `edit/${shot}.mov`,
    `edit/${shot}.srt`,
    `A001/PRIVATE/M4ROOT/CLIP/${shot}.MP4`,
    `A001/PRIVATE/M4ROOT/CLIP/${shot}M01.XML`,
  ];
  return others[index % 100] ?? `${shot}/v001/${shot}_comp_v001.${1000 + (index % 100)}.exr`;
};

const LISTINGS = [
  { title: "a show with shots and a card", name: "Coast", pathOf: pathInShow },
  { title: "one long sequence", name: "Scan", pathOf: (index) => `reel1.${100_000 + index}.dpx` },
  { title: "videos without a card", name: null, pathOf: (index) => `take${index}.mov` },
];

const [options, program] = readArguments("ingest-plan.mjs PROGRAM [--rounds N]", { rounds: 7 });
const node = await TestNode.create(program, "bench", { env: { REELMESH_LOG: "warn" } });
await node.start();
await pause(SETTLE_MS);

/** The median time of a final plan, in milliseconds. */
const measure = async ({ name, pathOf }, count) => {
  const files = Array.from({ length: count }, (_, index) => ({
    path: pathOf(index),
    size_bytes: 1_000_000 + index,
    modified_ms: 1_700_000_000_000,
    sample: "1".repeat(64),
  }));
  const body = Buffer.from(JSON.stringify({ listing: { name, files }, options: { detect: "all" } }));
  const request = { method: "POST", headers: { "content-type": "application/json" }, body };

  const times = [];
  for (let round = 0; round < options.rounds; round += 1) {
    const began = performance.now();
    const response = await fetch(`${node.url}/api/v1/ingest/plan`, request);
    const text = await response.text();
    times.push(performance.now() - began);
    assert.ok(JSON.parse(text).is_final, text.slice(0, 500));
  }
  return median(times);
};

let hasFailed = false;
for (const listing of LISTINGS) {
  const small = await measure(listing, 10_000);
  const large = await measure(listing, 100_000);
  const isTooSlow = large > LIMIT_MS || large > GROWTH_MAX * small;
  hasFailed ||= isTooSlow;

  const times = `10,000 files in ${small.toFixed(0)} ms, 100,000 in ${large.toFixed(0)} ms`;
  console.log(`${listing.title}: ${times} (${(large / small).toFixed(1)} times)${isTooSlow ? ", too slow" : ""}`);
}
process.exit(hasFailed ? 1 : 0);
