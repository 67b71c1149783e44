// Lets a node take the files of a large storage where they lie. Measures how long it takes until all are listed, what the
// node reads after a restart, and whether a moved tree keeps its videos without being read.
//
//     node tests/system/long/ingest/in-place.mjs PROGRAM [--files 100000] [--moved 10000] [--idle 60]
//
// @setup test
// @short --files 2000 --moved 1000 --idle 10
// @seconds 35
// @covers node/ingest/src/in_place node/src/app/in_place.rs node/base/src/listing

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run, temporaryFolder } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const PER_FOLDER = 100;
const defaults = { files: 100_000, moved: 10_000, idle: 60 };
const [{ files, moved, idle }, program] = readArguments(
  "in-place.mjs PROGRAM [--files N] [--moved N] [--idle SECONDS]",
  defaults,
);
const seconds = (since) => ((Date.now() - since) / 1000).toFixed(1);
const say = (text) => console.log(`in place: ${text}`);

const root = temporaryFolder("storage");
const clip = join(root, "clip.mp4");
await run("ffmpeg", [
  ...["-v", "error", "-f", "lavfi", "-i", "testsrc2=s=64x64:r=25:d=0.2", "-c:v", "libx264", "-pix_fmt", "yuv420p"],
  clip,
]);
const film = readFileSync(clip);
const encoderName = film.indexOf("x264 - core");
assert.ok(encoderName > 0);
const media = join(root, "media");
for (let number = 0; number < files; number += 1) {
  const folder = join(media, `day-${Math.floor(number / PER_FOLDER / 10)}`, `A${Math.floor(number / PER_FOLDER)}`);
  if (number % PER_FOLDER === 0) mkdirSync(folder, { recursive: true });
  // Overwrite the encoder's name in the media data. Files that differ only in metadata count as the same footage.
  film.write(String(number).padStart(10, "0"), encoderName);
  writeFileSync(join(folder, `C${number}.mp4`), film);
}
say(`${files} files`);

const name = "storage";
const settings = `[[in_place]]\nnode = "${name}"\npath = "${media}"\n`;
const node = await TestNode.create(program, name, { settings });
const total = async (query = "") => (await fetchJson(`${node.url}/api/v1/videos?limit=1${query}`)).total;
const readBytes = () => Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${node.child.pid}/io`, "utf8"))[1]);

let begun = Date.now();
await node.start();
await until("all files are listed", async () => (await total()) === files, 1800);
say(`all listed after ${seconds(begun)} s`);

await node.stop();
await node.start();
const before = readBytes();
begun = Date.now();
const page = async (query) => (await fetchJson(`${node.url}/api/v1/videos?${query}`)).items;
const [known] = await page("q=C0.mp4&limit=1");
assert.equal(known.in_place.path, "day-0/A0/C0.mp4");
await pause(idle * 1000);
assert.equal(await total(), files, "a restart adds nothing");
const size = film.length * files;
say(`in the first ${idle} s after a restart, the node read ${(readBytes() - before) >> 20} MiB; the files have ${size >> 20} MiB`);

const days = Math.ceil(moved / PER_FOLDER / 10);
mkdirSync(join(media, "archive"));
begun = Date.now();
for (let day = 0; day < days; day += 1) renameSync(join(media, `day-${day}`), join(media, "archive", `day-${day}`));
await until(
  "the moved files are known at their new place",
  async () => (await total("&q=archive")) === Math.min(files, days * 10 * PER_FOLDER),
  600,
);
assert.equal(await total(), files, "a move adds nothing");
const [same] = await page("q=C0.mp4&limit=1");
assert.deepEqual([same.id, same.in_place.path], [known.id, "archive/day-0/A0/C0.mp4"]);
// A readable file is "listed" until its analysis is queued.
assert.match(same.in_place.state, /^(there|listed)$/);
say(`${days * 10 * PER_FOLDER} moved files kept their videos after ${seconds(begun)} s`);
await node.stop();
