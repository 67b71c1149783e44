// Exports a string-out of 100 items with mixed frame rates and gaps, and compares the cuts that OpenTimelineIO reads
// with those in the API, and the logging with what was set. Then imports the exports again.
//
//     node tests/system/stringout-exports.mjs target/debug/reelmesh
//
// @setup test otio

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { TestNode } from "../support/node.mjs";
import { run } from "../support/process.mjs";
import { until } from "../support/wait.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("stringout-exports.mjs [PROGRAM]", {});

const FORMATS = ["otio", "edl", "ale", "fcp7xml", "fcpxml", "fcpxml-resolve", "csv"];
/** The first is deleted, which leaves gaps at the start, at the end and in between. */
const SOURCES = [
  ["secret.mov", "25", "09:00:00:00"],
  ["23.mov", "24000/1001", "01:00:59:07"],
  ["24.mov", "24", "02:00:00:00"],
  ["25.mov", "25", "10:00:00:03"],
  ["29df.mov", "30000/1001", "11:00:59;10"],
  ["29.mov", "30000/1001", "12:00:59:10"],
  ["30.mov", "30", "00:00:00:00"],
  ["50.mov", "50", "14:30:00:01"],
  ["59df.mov", "60000/1001", "15:01:59;31"],
];

const node = await TestNode.create(program, "exports");
await node.start();
const cli = (...words) => JSON.parse(node.command([...words, "--json"]));
const file = (name) => join(node.folder, name);

for (const [index, [name, rate, timecode]] of SOURCES.entries()) {
  const audio = index % 3 === 0 ? "" : `-f lavfi -i sine=d=1:r=48000 -ac ${index % 3} `;
  const options = `-v error -f lavfi -i testsrc2=s=${64 + 16 * index}x48:r=${rate},trim=end_frame=90 ${audio}-timecode`;
  await run("ffmpeg", [...options.split(" "), timecode, "-preset", "ultrafast", file(name)]);
}
const OTHERS = ["photo.jpg", "room.wav"];
await run("ffmpeg", [..."-v error -f lavfi -i testsrc2=s=64x48 -frames:v 1".split(" "), file("photo.jpg")]);
await run("ffmpeg", [..."-v error -f lavfi -i sine=d=2:r=48000".split(" "), file("room.wav")]);
await run(program, ["upload", ...SOURCES.map(([name]) => file(name)), ...OTHERS.map(file), "--server", node.url]);
let videos = [];
await until(
  "all videos are analysed",
  async () => {
    const { items } = await fetchJson(`${node.url}/api/v1/videos`);
    videos = SOURCES.map(([name]) => items.find((video) => video.filename === name));
    const others = items.filter(({ kind }) => kind === "still" || kind === "audio");
    return others.length === OTHERS.length && videos.every((video) => video?.duration_frames);
  },
  120,
  250,
);

const items = Array.from({ length: 100 }, (_, index) => {
  const start = (index * 7) % 41;
  const video = videos[(index * 4) % videos.length].id;
  return { video, in_frame: start, out_frame: start + 3 + ((index * 11) % 43), name: `take ${index}` };
});
items[50] = items[1];
const created = await fetchJson(`${node.url}/api/v1/stringouts`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({ name: "Selects", size: { width: 1280, height: 720 }, items }),
});
assert.equal(created.item_count, 100, JSON.stringify(created));
cli("comments", "create", "secret.mov", "secret comment", "--at", "1");
cli("comments", "create", "50.mov", "secret, because no item shows it", "--at", "89");
cli("comments", "create", "50.mov", "darker", "--at", "30");
cli("set", "50", "--rating", "4", "--description", '=Marta & "Åsa"\n<on\tdeck>');
cli("tags", "add", "50.mov", "boats", "dawn");
cli("fields", "50.mov", "scene=12A", "shot=sh010", "tape=T9");
cli("tags", "add", "secret.mov", "secret");
const removal = await run(program, ["rm", "secret.mov", "--server", node.url]);
assert.match(removal.stderr, /leaves a gap in the string-out "Selects"/);

for (const rate of ["29.97", "25"]) {
  const stringout = cli("stringouts", "set", "Selects", "--fps", rate);
  assert.equal(stringout.gap_count, 12);
  writeFileSync(file("stringout.json"), JSON.stringify(stringout));
  for (const format of FORMATS) {
    const { document } = cli("stringouts", "export", "Selects", "--format", format);
    assert.match(document, /darker/, format);
    assert.doesNotMatch(document, new RegExp(`secret|take 0|${videos[0].id}`), format);
    writeFileSync(file(`export.${format}`), document);
  }
  execFileSync("target/otio/bin/python", ["tests/support/python/stringout_cuts.py", node.folder], { stdio: "inherit" });
}

const shown = items.filter((item) => item.video !== videos[0].id);
for (const format of FORMATS) {
  const imported = cli("stringouts", "create", format, "--timeline", file(`export.${format}`));
  assert.equal(imported.item_count, shown.length, format);
  for (const [index, { source }] of imported.items.entries()) {
    const item = shown[index];
    assert.deepEqual([source.video_id, source.name], [item.video, item.name], format);
    // The other formats round a conformed item to frames of the timeline.
    const fps = source.frame_rate.num / source.frame_rate.den;
    const tolerance = fps === 25 || ["edl", "ale", "csv"].includes(format) ? 0 : Math.ceil(fps / 25);
    const error = Math.max(Math.abs(source.in_frame - item.in_frame), Math.abs(source.out_frame - item.out_frame));
    assert(error <= tolerance, `${format}: ${item.name} is off by ${error} frames`);
  }
}
console.log("ok: every export is imported again");

writeFileSync(file("stringout.json"), JSON.stringify(cli("stringouts", "create", "Others", ...OTHERS)));
for (const format of FORMATS)
  writeFileSync(file(`export.${format}`), cli("stringouts", "export", "Others", "--format", format).document);
execFileSync("target/otio/bin/python", ["tests/support/python/stringout_stills.py", node.folder], { stdio: "inherit" });
await node.remove();
