// Pulls a cut of ten professional formats, and conforms it as an NLE would: OpenTimelineIO reads the timeline, and
// ffmpeg finds each of its frames in the pulled files by reel and timecode. Frames and samples must be the originals'.
//
//     node tests/system/pulls.mjs target/debug/reelmesh
//
// @setup test otio ascmhl
// @seconds 30

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { join, parse } from "node:path";
import { fetchJson } from "../support/api.mjs";
import { readArguments } from "../support/arguments.mjs";
import { sha256 } from "../support/files.mjs";
import { TestNode } from "../support/node.mjs";
import { failsWith, run, temporaryFolder } from "../support/process.mjs";
import { mediaBytes, mediaFiles, pulledItems, readPullList } from "../support/pulls/folder.mjs";
import { assertSameFrame, readMedia } from "../support/pulls/media.mjs";
import { makeSources, SOURCES } from "../support/pulls/sources.mjs";
import { FPS, formatTimecode, parseTimecode } from "../support/pulls/timecode.mjs";
import { edl, fcp7xml, fcpxml, otio } from "../support/pulls/timelines.mjs";
import { numbers } from "../support/sequences/frames.mjs";

const [, program = "target/debug/reelmesh"] = readArguments("pulls.mjs [PROGRAM]", {});
const ROOT = join(import.meta.dirname, "../..");
/** The code of `ascmhl-debug verify`, without the online update check of its launcher. */
const ASCMHL_VERIFY = "from ascmhl.commands import verify; verify()";

const HANDLES = 4;
const GOP_FRAMES = 12;
const EDIT = [
  // The source has only two frames before this event.
  { source: SOURCES.proresMov, first: 2, length: 12 },
  { source: SOURCES.proresMxf, first: 15, length: 15 },
  // Each half of the dissolve is longer than the handles.
  { source: SOURCES.prores4444, first: 20, length: 20, dissolve: 12 },
  { source: SOURCES.dnxhr, first: 10, length: 12, speed: 2 },
  { source: SOURCES.xavcIntra, first: 10, length: 15 },
  // The handles of the long-GOP sources start and end between keyframes.
  { source: SOURCES.xavcLong, first: 30, length: 9 },
  { source: SOURCES.hlg, first: 21, length: 10 },
  // This handle starts with B-frames that refer to the previous GOP.
  { source: SOURCES.xdcam, first: 26, length: 11 },
  { source: SOURCES.dpx, first: 10, length: 8 },
  { source: SOURCES.exr, first: 7, length: 9 },
  // It overlaps the other event of this source.
  { source: SOURCES.xavcIntra, first: 20, length: 15 },
];
const USED_SOURCES = [...new Set(EDIT.map(({ source }) => source))];

const work = temporaryFolder("pulls");
const [media, origin] = [join(work, "media"), join(work, "origin")];
const node = await TestNode.create(program, "pulls", { settings: `[origin]\nurl = "file://${origin}"` });
let downloadedBytes = 0;

/** Forwards requests to the node, and counts the bytes of the files in its responses. */
const proxy = createServer((incoming, outgoing) => {
  const forwarded = request(`${node.url}${incoming.url}`, { method: incoming.method, headers: incoming.headers });
  forwarded.on("error", () => outgoing.destroy());
  forwarded.on("response", (response) => {
    const isFile = incoming.url.startsWith("/api/v1/") && !/json|event-stream/.test(response.headers["content-type"]);
    response.on("data", (bytes) => {
      if (isFile) downloadedBytes += bytes.length;
    });
    response.pipe(outgoing.writeHead(response.statusCode, response.headers));
  });
  incoming.pipe(forwarded);
});
await once(proxy.listen(0, "127.0.0.1"), "listening");

function writeTimeline(name, content) {
  writeFileSync(join(work, name), content);
  return join(work, name);
}

/** Runs `reelmesh pull`. Afterwards, `downloadedBytes` is the size of its downloads. */
function pull(timeline, folder, ...options) {
  downloadedBytes = 0;
  const server = `http://127.0.0.1:${proxy.address().port}`;
  return run(program, ["pull", timeline, "-o", folder, "--handles", String(HANDLES), ...options, "--server", server]);
}

/** For each timeline, the reel and the source frames of each of its events. */
async function shownFrames(...timelines) {
  const script = join(ROOT, "tests/support/python/shown_frames.py");
  return JSON.parse((await run(join(ROOT, "target/otio/bin/python"), [script, String(FPS), ...timelines])).stdout);
}

const verifyChecksums = (folder) => run(join(ROOT, "target/ascmhl/bin/python"), ["-c", ASCMHL_VERIFY, folder]);
const endOf = ({ start, hashes }) => start + hashes.length;
const contentOf = (folder) => mediaFiles(folder).map((path) => [path, sha256(readFileSync(join(folder, path)))]);

mkdirSync(media);
await Promise.all([node.start(), makeSources(media)]);
const timelines = {
  edl: writeTimeline("cut.edl", edl(EDIT)),
  fcp7xml: writeTimeline("cut.xml", fcp7xml(EDIT)),
  fcpxml: writeTimeline("cut.fcpxml", fcpxml(EDIT)),
  otio: writeTimeline("cut.otio", otio(EDIT)),
};
const uploads = Object.values(SOURCES).map(({ path, extension }) =>
  extension ? join(media, path, `${path}.####.${extension}`) : join(media, path),
);
const [[events, edlEvents], originals] = await Promise.all([
  shownFrames(timelines.otio, timelines.edl),
  Promise.all(USED_SOURCES.map(({ path }) => readMedia(join(media, path)))),
  run(program, ["upload", "--wait", ...uploads, "--server", node.url]),
]);
const originalOf = (reel) => originals.find((original) => original.reel === reel);
assert.deepEqual(edlEvents, events, "OpenTimelineIO reads the same frames from the EDL");
assert.equal(events.length, EDIT.length);
for (const { path, hashes } of originals) assert.equal(new Set(hashes).size, hashes.length, `${path} repeats a frame`);

/** The first and last frame that the events of a reel need, with the handles that the original has. */
function neededRange(reel) {
  const frames = events.filter((event) => event.reel === reel).flatMap((event) => event.frames);
  const original = originalOf(reel);
  const first = Math.max(Math.min(...frames) - HANDLES, original.start);
  return [first, Math.min(Math.max(...frames) + HANDLES, endOf(original) - 1)];
}

// The conform

const folder = join(work, "Pulls");
const originBytes = mediaBytes(origin);
const first = await pull(timelines.edl, folder);
assert.match(first.stdout + first.stderr, /handle/i, "the short handle is reported");
assert.equal(downloadedBytes, mediaBytes(folder));
const addedBytes = mediaBytes(origin) - originBytes;

const pulled = await Promise.all(pulledItems(folder).map((name) => readMedia(join(folder, name))));
const reels = (items) => items.map(({ reel }) => reel).sort();
assert.deepEqual(reels(pulled), reels(USED_SOURCES), "each source has one file, also with overlapping events");
const pulledOf = (reel) => pulled.find((file) => file.reel === reel);

// The origin gets the indexes and at most the audio, whose samples have 24 bits in the files and 32 here.
const audioBytes = pulled.flatMap(({ tracks }) => tracks).reduce((sum, { samples }) => sum + samples.length * 0.75, 0);
assert.ok(addedBytes < audioBytes + 100_000, `the origin grew by ${addedBytes} bytes, with ${audioBytes} of audio`);

for (const { reel, frames } of events)
  for (const frame of frames) assertSameFrame(pulledOf(reel), originalOf(reel), frame);
console.log(`ok: all ${events.flatMap(({ frames }) => frames).length} frames of the cut are the originals'`);

for (const { path, reel, extension, isLongGop } of USED_SOURCES) {
  const [file, original, [firstNeeded, lastNeeded]] = [pulledOf(reel), originalOf(reel), neededRange(reel)];
  assert.match(file.path, new RegExp(`/${parse(path).name}_\\d{8}${extension ? "" : "\\.mov"}$`));
  assert.deepEqual(file.format, original.format, file.path);
  assert.match(first.stdout, new RegExp(`^${parse(file.path).base} +${file.hashes.length} `, "m"));

  const readings = isLongGop ? [file, await readMedia(file.path, ["-ignore_editlist", "1"])] : [file];
  for (const reading of readings) {
    const [start, last] = [Math.min(reading.start, firstNeeded), Math.max(endOf(reading) - 1, lastNeeded)];
    for (const frame of numbers(start, last)) assertSameFrame(reading, original, frame);
  }

  // At double speed, the event's range ends with a frame that it skips.
  const spare = isLongGop ? GOP_FRAMES : Number(reel === SOURCES.dnxhr.reel);
  const extra = Math.max(firstNeeded - file.start, endOf(file) - 1 - lastNeeded);
  assert.ok(extra <= spare, `${file.path} has ${extra} frames beyond a handle`);
}
console.log("ok: every file has its handles and the original's format, and needs no edit list");

// The pull list and the checksums

const rows = readPullList(folder);
assert.equal(rows.length, events.length);
for (const [index, row] of rows.entries()) {
  const [{ reel, frames }, { source, speed = 1 }] = [events[index], EDIT[index]];
  const file = pulledOf(reel);
  assert.deepEqual(
    [Number(row.Event), row.In, row.Out, join(folder, row.File), row["File start"], row["File end"]],
    [
      index + 1,
      ...[frames[0], frames.at(-1) + speed].map(formatTimecode),
      file.path,
      ...[file.start, endOf(file)].map(formatTimecode),
    ],
  );
  // Reelmesh reads no reel from the headers of frames.
  if (!source.extension) assert.deepEqual([row.Source, row.Reel], [source.name, reel]);

  const [head, tail] = [Number(row["Head handle"]), Number(row["Tail handle"])];
  assert.ok(index === 0 ? head === 2 : head >= HANDLES, `event ${row.Event} has a head handle of ${head}`);
  assert.ok(tail >= HANDLES && parseTimecode(row.Out) + tail <= endOf(file), `the tail handle of event ${row.Event}`);
  assert.ok(row.Format && row.Status, `event ${row.Event} has a format and a status`);
}
await verifyChecksums(folder);

const form = { pull: JSON.stringify({ timeline: readFileSync(timelines.edl, "base64"), handles: HANDLES }) };
const archive = await fetch(`${node.url}/api/v1/pulls/zip`, { method: "POST", body: new URLSearchParams(form) });
writeFileSync(join(work, "pull.zip"), Buffer.from(await archive.arrayBuffer()));
await run("python3", ["-m", "zipfile", "--extract", join(work, "pull.zip"), join(work, "Unpacked")]);
await verifyChecksums(join(work, "Unpacked"));
console.log("ok: the pull list describes the files, and `ascmhl` verifies the folder and the ZIP archive");

// Other timeline formats

const content = contentOf(folder);
for (const format of ["fcp7xml", "fcpxml", "otio"]) {
  await pull(timelines[format], join(work, format));
  assert.deepEqual(contentOf(join(work, format)), content, `${format} gives the same files as the EDL`);
}
console.log("ok: EDL, FCP 7 XML, FCPXML and OTIO give the same files");

// A repeat and a recut

await pull(timelines.edl, folder);
assert.equal(downloadedBytes, 0, "a repeat downloads nothing");
assert.deepEqual(contentOf(folder), content);

const trimmed = EDIT.with(4, { ...EDIT[4], first: 12, length: 10 });
const added = { source: SOURCES.proresMov, first: 40, length: 10 };
await pull(writeTimeline("recut.edl", edl([...trimmed, added])), folder);
const newFiles = mediaFiles(folder).filter((path) => !content.some(([earlier]) => earlier === path));
assert.equal(newFiles.length, 1, `the recut added ${newFiles}`);
assert.equal(downloadedBytes, statSync(join(folder, newFiles[0])).size, "a recut downloads only the new range");

const newFile = await readMedia(join(folder, newFiles[0]));
const newStart = added.source.start + added.first - HANDLES;
assert.deepEqual([newFile.reel, newFile.start, newFile.hashes.length], [added.source.reel, newStart, 10 + 2 * HANDLES]);
for (const frame of numbers(newStart, endOf(newFile) - 1)) assertSameFrame(newFile, originalOf(newFile.reel), frame);
assert.equal(readPullList(folder).at(-1).File, newFiles[0]);
await verifyChecksums(folder);
console.log("ok: a repeat downloads nothing, and a recut only its new range");

// An unmatched event

const unknown = { name: "Z999C001.mov", reel: "Z999R1ZZ", start: parseTimecode("20:00:00:00") };
const incomplete = writeTimeline("incomplete.edl", edl([EDIT[0], { source: unknown, first: 0, length: 10 }]));
const partial = join(work, "Partial");
const failure = await failsWith(1, pull(incomplete, partial));
assert.match(failure.stdout + failure.stderr, /002.*Z999/, "the unmatched event is listed");

await pull(incomplete, partial, "--partial");
const [matched, unmatched] = readPullList(partial);
assert.deepEqual([pulledItems(partial), unmatched.Event, unmatched.File], [[matched.File], "002", ""]);
assert.notEqual(unmatched.Status, matched.Status);
console.log("ok: an unmatched event fails the pull, unless it is partial");

// Frames that can't be copied

const whole = join(work, "Whole");
const notice = await pull(writeTimeline("webm.edl", edl([{ source: SOURCES.webm, first: 20, length: 10 }])), whole);
assert.match(notice.stdout + notice.stderr, /whole/i, "the whole original is announced");
const [[wholePath, wholeHash], ...others] = contentOf(whole);
assert.match(wholePath, /^screen_\d{8}\/screen\.webm$/);
assert.deepEqual([wholeHash, others], [sha256(readFileSync(join(media, SOURCES.webm.path))), []]);
console.log("ok: a VP9 source gives its whole original");

const card = join(media, "R001");
const rawFiles = ["R001_C001_0101AB_001.R3D", "R001_C001_0101AB_002.R3D"];
mkdirSync(card);
for (const name of rawFiles) writeFileSync(join(card, name), `raw frames of ${name}`);
await run(program, ["upload", card, "--server", node.url]);
const red = { name: "R001_C001_0101AB", reel: "R001C001", start: parseTimecode("21:00:00:00") };
await pull(writeTimeline("raw.edl", edl([{ source: red, first: 0, length: 10 }])), join(work, "Raw"));
assert.deepEqual(
  mediaFiles(join(work, "Raw")).map((path) => parse(path).base),
  rawFiles,
);
console.log("ok: camera raw on a card gives all files of its clip");

// A preset

const encoded = join(work, "Encoded");
const event = EDIT.find(({ source }) => source === SOURCES.xavcLong);
await pull(writeTimeline("preset.edl", edl([event])), encoded, "--preset", "prores-hq");
const [master, ...more] = await Promise.all(pulledItems(encoded).map((name) => readMedia(join(encoded, name))));
const { format, tracks } = originalOf(event.source.reel);
assert.deepEqual(master.format, { ...format, codec_name: "prores", profile: "HQ" });
assert.deepEqual(
  [master.reel, master.start, master.hashes.length, master.tracks.length, more],
  [event.source.reel, event.source.start + event.first - HANDLES, event.length + 2 * HANDLES, tracks.length, []],
);
console.log("ok: a preset encodes exactly the event and its handles");

// Camera metadata

const phone = join(media, "IMG_0001.mov");
const tags = ["make=Example", "location=+48.8577+002.2950/"].flatMap((tag) => ["-metadata", tag]);
await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", "testsrc2=s=128x72:r=25:d=1", "-g", "5", ...tags, phone]);
await run(program, ["upload", "--wait", phone, "--server", node.url]);
const copied = join(work, "copied.mov");
const create = ["subclips", "create", "IMG_0001.mov", "--in", "5", "--out", "15", "--mode", "original", "-o", copied];
await run(program, [...create, "--server", node.url]);
const [{ clip: subclip }] = (await fetchJson(`${node.url}/api/v1/clips`)).items;
const link = await fetchJson(`${node.url}/api/v1/shares`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({
    title: "Cut",
    items: [{ clip: subclip.id }],
    download: ["subclip"],
    restrict_subclips: false,
  }),
});
const shared = await fetch(`${node.url}${new URL(link.url).pathname}/files/subclip/${subclip.id}`);
const ofGuest = join(work, "guest.mov");
writeFileSync(ofGuest, Buffer.from(await shared.arrayBuffer()));
const hasTags = (path) => ["Example", "48.8577"].map((text) => readFileSync(path).includes(text));
assert.deepEqual(hasTags(copied), [true, true]);
assert.deepEqual(hasTags(ofGuest), [false, false]);
const [own, guests] = await Promise.all([readMedia(copied), readMedia(ofGuest)]);
assert.deepEqual([own.reel, own.hashes.length, guests.hashes], ["IMG_0001", 10, own.hashes]);
console.log("ok: a copy gets a reel and keeps its location, except for a guest");

await node.remove();
process.exit(0);
