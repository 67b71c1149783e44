// Renders every preset and subclip mode from the formats of the pull test, with this build and with an older one.
// Copies must have the same frames and samples. Encoded files must be as close to their source, within 0.2 dB.
//
//   node tests/system/long/media/same-files.mjs PROGRAM OLDER [--sources NAME,NAME]
//
// @setup test older-debug
// @args "${OLDER:-target/older/debug}"
// @short --sources xavcLong,dpx
// @seconds 60
// @covers crates/worker/src/jobs/file crates/worker/src/stage crates/worker/src/encode crates/worker/src/write
// @covers crates/pixels crates/prores

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run, temporaryFolder } from "../../../support/process.mjs";
import { pulledItems } from "../../../support/pulls/folder.mjs";
import { readMedia } from "../../../support/pulls/media.mjs";
import { makeSources, SOURCES } from "../../../support/pulls/sources.mjs";
import { until } from "../../../support/wait.mjs";

const TOLERANCE_DB = 0.2;
/** Converted colours are far from the source in any release, so such files must also be this close to each other. */
const CONVERTED_MIN_DB = 30;
/** It starts between keyframes, and ends in the next GOP. */
const RANGE = { in_frame: 7, out_frame: 22 };
const SUBCLIPS = {
  smart: { mode: "smart" },
  instant: { mode: "instant" },
  encode: { mode: "encode" },
  original: { original_quality: true },
  "range as prores-hq": { preset: "prores-hq" },
};
const SETTINGS = `[limits]
disk_reserve = "16MiB"
[render]
ladder = [{ height = 64, video_kbps = 50 }]
hardware = "never"`;

const usage = "same-files.mjs PROGRAM OLDER [--sources NAME,NAME]";
const [options, program, older] = readArguments(usage, { sources: Object.keys(SOURCES).join() });
const sources = options.sources.split(",").map((name) => SOURCES[name]);
const [media, work] = [temporaryFolder("sources"), temporaryFolder("files")];

const pathOf = ({ path, extension }, digits) => join(media, path, extension ? `${path}.${digits}.${extension}` : "");
const api = (node, path) => fetchJson(`${node.url}/api/v1/${path}`);

async function startNode(binary, name) {
  const node = await TestNode.create(binary, name, { settings: SETTINGS });
  await node.start();
  await run(binary, ["upload", "--wait", ...sources.map((source) => pathOf(source, "####")), "--server", node.url]);
  return node;
}

/** Requests a proxy or a subclip of `source`. Returns its ID and its file, or `null` if the node refuses it. */
async function render(node, source, kind, body) {
  const { items } = await api(node, "videos");
  const video = items.find(({ filename }) => filename.startsWith(parse(source.path).name));
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(`${node.url}/api/v1/videos/${video.id}/${kind}`, request);
  if (response.status === 422) return null;
  assert.ok(response.ok, `${source.name} ${request.body}: ${await response.clone().text()}`);

  const { id } = await response.json();
  const isReady = async () => {
    const { status, error } = await api(node, `${kind}/${id}`);
    assert.equal(error, null, `${source.name} ${request.body} on ${node.name}`);
    return status === "ready";
  };
  await until(`${source.name} ${request.body} is ready`, isReady, 300, 50);

  const download = await fetch(`${node.url}/api/v1/${kind}/${id}/download`);
  assert.equal(download.status, 200);
  const path = join(work, `${id}.${download.headers.get("content-type").split("/")[1]}`);
  writeFileSync(path, Buffer.from(await download.arrayBuffer()));
  return { id, path };
}

async function pull(node, subclip) {
  const folder = join(work, `pull-${subclip}`);
  await run(node.program, ["pull", "--subclip", subclip, "--handles", "2", "-o", folder, "--server", node.url]);
  return { path: join(folder, pulledItems(folder)[0]) };
}

/** The PSNR of `file` from its frame `skipped`, against the input `reference` from its frame `first`. */
async function psnr({ path, format }, skipped, reference, first) {
  const from = (frame) => `trim=start_frame=${frame},settb=1,setpts=N`;
  const pixels = `format=${format.pix_fmt}`;
  const scale = `scale=${format.width}:${format.height}:flags=lanczos+accurate_rnd,${pixels}`;
  const graph = `[0:v]${from(skipped)},${pixels}[a];[1:v]${from(first)},${scale}[b];[a][b]psnr=shortest=1`;

  const { stderr } = await run("ffmpeg", ["-i", path, ...reference, "-lavfi", graph, "-an", "-f", "null", "-"]);
  return Number(stderr.match(/average:(\S+)/)[1].replace("inf", "Infinity"));
}

/** Compares the files of both releases. `original` has the hashes of the source's frames, if it is a movie. */
async function compare(source, original, files, first) {
  assert.equal(files[0] === null, files[1] === null, "only one release refuses it");
  if (files[0] === null) return "refused";

  const [before, after] = await Promise.all(files.map(({ path }) => readMedia(path)));
  const facts = ({ path, reel, start, format, hashes, tracks }) => ({
    container: parse(path).ext,
    // A copy of a source without a reel gets one from its name.
    reel: before.reel ? reel : "",
    start,
    // 0.4.0 made up the colour tags of an untagged source.
    format: source === SOURCES.webm ? { ...format, color_primaries: "", color_space: "", color_transfer: "" } : format,
    frames: hashes.length,
    channels: tracks.map(({ channels }) => channels),
  });
  assert.deepEqual(facts(after), facts(before));
  for (const [track, { samples }] of before.tracks.entries())
    assert.ok(samples.equals(after.tracks[track].samples), `the samples of track ${track + 1} differ`);

  if (before.hashes.every((hash) => original.includes(hash))) {
    assert.deepEqual(after.hashes, before.hashes, "the copied frames differ");
    return "copied";
  }

  const slate = Number(before.hashes.length > source.frames);
  const reference = [...(source.extension ? ["-start_number", "1001"] : []), "-i", pathOf(source, "%d")];
  const [was, is] = await Promise.all([before, after].map((file) => psnr(file, slate, reference, first)));
  const result = `${was.toFixed(2)} dB before, ${is.toFixed(2)} dB after`;
  assert.ok(is >= was - TOLERANCE_DB, result);

  if (was < CONVERTED_MIN_DB) {
    // Some of 0.4.0's matrix conversions clipped colours outside the gamut, so agreeing in RGB is enough.
    const views = [after, { ...after, format: { ...after.format, pix_fmt: "gbrp" } }];
    const between = Math.max(...(await Promise.all(views.map((view) => psnr(view, 0, ["-i", before.path], 0)))));
    assert.ok(between >= CONVERTED_MIN_DB, `${result}, and ${between.toFixed(2)} dB between them`);
  }
  return result;
}

await makeSources(media);
const nodes = await Promise.all([startNode(older, "before"), startNode(program, "after")]);
const { items: presets } = await api(nodes[1], "presets");
assert.ok(presets.length >= 12, "the built-in presets are listed");

const failures = [];
for (const source of sources) {
  const isMovie = !source.extension;
  const original = isMovie && source !== SOURCES.webm ? (await readMedia(pathOf(source))).hashes : [];

  /** A difference doesn't end the test, so that one run lists all of them. */
  const check = async (name, first, make) => {
    const files = await Promise.all(nodes.map(make));
    const result = await compare(source, original, files, first).catch((error) => {
      failures.push(`${source.name} as ${name}`);
      return `FAILED: ${error.message}`;
    });
    console.log(`${source.name} as ${name}: ${result}`);
    return files;
  };

  for (const { name } of presets) await check(name, 0, (node) => render(node, source, "proxies", { preset: name }));

  for (const [name, settings] of Object.entries(SUBCLIPS)) {
    // The original quality and the pull of an image sequence are its own files.
    if (!isMovie && name === "original") continue;
    // 0.4.0 encoded all frames of HEVC in these modes.
    if (source === SOURCES.hlg && ["smart", "original"].includes(name)) continue;
    const body = { ...RANGE, ...settings, render: true };
    const subclips = await check(name, RANGE.in_frame, (node) => render(node, source, "clips", body));

    if (name === "original" && original.length > 0)
      await check("a pull", 0, (node, index) => pull(node, subclips[index].id));
  }
}

assert.deepEqual(failures, []);
await Promise.all(nodes.map((node) => node.stop()));
