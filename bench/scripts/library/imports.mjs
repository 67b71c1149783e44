// Measures each importer with its worst known inputs at the size limit, each on a new node.
// Targets: at most 5 s, and eight times the file's size in added peak memory. Both include indexing.
//
//   node bench/scripts/library/imports.mjs PROGRAM [--only lut,fields/full] [--scale 0.01] [--list]
//
// --scale shrinks the files to check the script itself; the targets don't apply then.
//
// @build release

import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson, uploadRequest } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { isRunning, removeFolder, run } from "../../../tests/support/process.mjs";
import { until } from "../../../tests/support/wait.mjs";
import { IMPORTERS, INDEXED_WORD } from "../../support/import-inputs.mjs";
import { cpuSeconds, watchMemory } from "../../support/process-usage.mjs";

const TARGET_SECONDS = 5;
const TARGET_FACTOR = 8;
const TIMEOUT_SECONDS = 15;

const usage = "imports.mjs PROGRAM [--only NAMES] [--scale N] [--list]";
const [{ only, scale, list }, program] = readArguments(usage, { only: "", scale: 1, list: false });

const all = Object.entries(IMPORTERS).flatMap(([importer, { inputs, ...rest }]) =>
  Object.entries(inputs).map(([input, make]) => ({ importer, name: `${importer}/${input}`, make, ...rest })),
);
const named = (word) => {
  const found = all.filter(({ importer, name }) => [importer, name].includes(word));
  assert.ok(found.length > 0, `there is no case ${word}; see --list`);
  return found;
};
const cases = only ? only.split(",").flatMap(named) : all;
if (list) {
  console.log(cases.map(({ name }) => name).join("\n"));
  process.exit(0);
}

const node = await TestNode.create(program, "imports");
const api = `${node.url}/api/v1`;
const template = join(node.folder, "template");

/** Prepares a data folder with one video, and returns the video's ID. */
async function prepare() {
  const path = join(node.folder, "clip.mp4");
  await run("ffmpeg", ["-f", "lavfi", "-i", "color=size=128x72:rate=25:duration=1", path]);
  const bytes = readFileSync(path);

  await node.start();
  await node.encoders();
  assert.ok((await fetch(`${api}/uploads`, uploadRequest("clip.mp4", bytes.length, bytes))).ok);
  const ready = async () => (await fetchJson(`${api}/videos?status=ready`)).items[0];
  const { id } = await until("the video is ready", ready, 120);

  await node.stop();
  cpSync(node.data, template, { recursive: true, preserveTimestamps: true });
  return id;
}

/** Imports a file. Returns the reason if it is refused. */
async function send({ importer, route }, body, signal) {
  const answer = await fetch(`${api}/${route.replace("ID", video)}`, { method: "POST", body, signal });
  const text = await answer.text();
  if (!answer.ok) {
    assert.ok([409, 422].includes(answer.status), `status ${answer.status}: ${text}`);
    return JSON.parse(text).detail;
  }

  if (importer === "subtitles") {
    const isIndexed = async () => (await fetchJson(`${api}/videos?q=${INDEXED_WORD}`, { signal })).items.length > 0;
    await until("the subtitles are indexed", isIndexed, TIMEOUT_SECONDS);
  }
  return undefined;
}

/** Uploads a checksum file on a card, and has the node read it. Returns the reason if it is refused. */
async function sendChecksumFile(body, signal) {
  const request = uploadRequest("card.mhl", body.length, body);
  const intake = JSON.stringify({ detect: "checksums", is_sidecar: true });
  request.headers["upload-metadata"] += `,card ${btoa("A001")},cardPath ${btoa("card.mhl")},intake ${btoa(intake)}`;
  assert.ok((await fetch(`${api}/uploads`, { ...request, signal })).ok);

  const card = await until("the card exists", async () => (await fetchJson(`${api}/cards`, { signal })).items[0]);
  const read = async () => {
    const contents = await fetchJson(`${api}/cards/${card.id}?checksums=true`, { signal });
    return contents.warnings?.length > 0 && contents.warnings;
  };
  const warnings = await until("the node has read the checksum file", read, TIMEOUT_SECONDS);
  assert.ok(!warnings[0].includes("couldn't be checked"), warnings[0]);
  return warnings.find((warning) => !warning.includes("files that are missing"));
}

async function measure(item) {
  const body = item.make(Math.floor(item.size * scale));
  const { pid } = node.child;
  // Resets the peak to the current resident size.
  writeFileSync(`/proc/${pid}/clear_refs`, "5");
  const peakMib = () => watchMemory(pid)().node;
  const before = { mib: peakMib(), cpu: cpuSeconds(pid), ms: performance.now() };

  const signal = AbortSignal.timeout(TIMEOUT_SECONDS * 1000);
  const refusal = await (item.route ? send(item, body, signal) : sendChecksumFile(body, signal));

  const seconds = (performance.now() - before.ms) / 1000;
  const sizeMib = body.length / 2 ** 20;
  const addedMib = peakMib() - before.mib;
  const figures = [
    `${sizeMib.toFixed(1)} MiB`,
    `${seconds.toFixed(2)} s`,
    `CPU ${(cpuSeconds(pid) - before.cpu).toFixed(2)} s`,
    `+${addedMib.toFixed(0)} MiB`,
    `${(addedMib / sizeMib).toFixed(1)} times`,
  ];
  console.log(item.name.padEnd(21), ...figures.map((it) => it.padStart(11)), refusal?.slice(0, 140) ?? "accepted");

  assert.ok(!(refusal && item.make.mustImport), "an ordinary file was refused");
  if (scale === 1) {
    assert.ok(seconds <= TARGET_SECONDS, `more than ${TARGET_SECONDS} s`);
    assert.ok(addedMib <= TARGET_FACTOR * sizeMib, `more than ${TARGET_FACTOR} times its size`);
  }
}

const video = await prepare();
const failures = [];
for (const item of cases) {
  // A used node would reuse the memory that earlier cases have freed.
  removeFolder(node.data);
  cpSync(template, node.data, { recursive: true, preserveTimestamps: true });
  await node.start();

  await measure(item).catch((error) => failures.push(`${item.name}: ${error.message}`));
  if (isRunning(node.child)) await node.kill();
}

await node.remove();
assert.ok(failures.length === 0, failures.join("\n"));
