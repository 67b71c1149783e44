// Describes the files of a folder tree and the items that they must become, and writes them.

import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync, utimesSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { freeBox, writeInFolder } from "../files.mjs";
import { run, temporaryFolder } from "../process.mjs";
import { exrFrame, framePath, numbers } from "../sequences/frames.mjs";

const M2TS_PACKET_BYTES = 192;
const H264 = "-c:v libx264 -preset ultrafast -g 12 -pix_fmt yuv420p";
/** One old time for all files, so that no scanner waits for them, and no client can tell them apart by it. */
const MODIFIED = new Date(Date.UTC(2020, 0));

const scratch = temporaryFolder("media");
const encoded = new Map();

/** Runs ffmpeg once for each `options`. */
async function encode(extension, options) {
  if (!encoded.has(options)) {
    const file = join(scratch, `${encoded.size}.${extension}`);
    await run("ffmpeg", ["-v", "error", "-f", "lavfi", "-i", ...options.split(" "), file]);
    encoded.set(options, readFileSync(file));
  }
  return encoded.get(options);
}

const md5 = (bytes) => createHash("md5").update(bytes).digest("hex");
const seedOf = (text) => Number.parseInt(md5(text).slice(0, 4), 16);

/** The relative paths of all files below a folder. */
export const filesIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .filter((path) => statSync(join(folder, path)).isFile())
    .sort();

// An entry has `write(file, label)`, where `label` is unique, and `item` if the library lists it.
const entry = (content, item) => ({
  item,
  write: async (file, label) => writeInFolder(file, await content(label, file)),
});

export const text = (content) => entry((label) => content ?? label);
export const document = (content) => ({ ...text(content), item: { kind: "document" } });
export const subtitles = () => entry((label) => `1\n00:00:00,000 --> 00:00:00,200\n${label}\n`);
export const pdf = () => entry((label) => `%PDF-1.4\n% ${label}\n%%EOF\n`, { kind: "document" });
export const unlisted = ({ write }) => ({ write });

export const cdl = (id, saturation) =>
  text(`<ColorCorrection id="${id}">
  <SOPNode><Slope>1 1 1</Slope><Offset>0 0 0</Offset><Power>1 1 1</Power></SOPNode>
  <SatNode><Saturation>${saturation}</Saturation></SatNode>
</ColorCorrection>`);

/** Videos with the same `content` are identical. */
export function video({ content, ...item } = {}) {
  const bytes = async (label) => [
    await encode("mp4", `testsrc2=s=160x90:r=25:d=0.4 ${H264}`),
    freeBox(Buffer.from(content ?? label)),
  ];
  return entry(async (label) => Buffer.concat(await bytes(label)), { kind: "video", ...item });
}

export function jpeg() {
  const options = (label) => `color=0x80${md5(label).slice(0, 4)}:s=160x90 -pix_fmt yuvj420p -frames:v 1 -update 1`;
  return entry((label) => encode("jpg", options(label)), { kind: "still" });
}

/** With `firstSample`, it is a Broadcast Wave file. */
export function wav({ firstSample, ...item } = {}) {
  const bext = firstSample ? ` -write_bext 1 -metadata time_reference=${firstSample}` : "";
  const options = (label) => `sine=f=${200 + seedOf(label) / 16}:r=48000:d=0.4${bext}`;
  return entry((label) => encode("wav", options(label)), { kind: "audio", ...item });
}

/** Half 0 or 1 of an AVCHD recording. */
export function avchd(half, item) {
  const options = `testsrc2=s=320x180:r=25:d=4 -f lavfi -i sine=r=48000:d=4 ${H264} -c:a ac3 -ac 2 -mpegts_m2ts_mode 1`;
  const content = async () => {
    const whole = await encode("m2ts", options);
    const cut = Math.floor(whole.length / 2 / M2TS_PACKET_BYTES) * M2TS_PACKET_BYTES;
    return half === 0 ? whole.subarray(0, cut) : whole.subarray(cut);
  };
  return entry(content, { kind: "video", ...item });
}

/** The frames from 1001 of a path that ends in `.####.exr`. */
export const shot = (frames, item) => ({
  item: { kind: "sequence", frames, ...item },
  write(file, label) {
    for (const number of numbers(1001, 1000 + frames)) {
      const frame = exrFrame(number, seedOf(label), { width: 160, height: 96 });
      writeInFolder(framePath(dirname(file), basename(file, ".####.exr"), number), frame);
    }
  },
});

/** Lists the files that are already below its folder, with a false hash for the `wrong` ones. */
export const mhl = (...wrong) =>
  entry((_, file) => {
    const hashes = filesIn(dirname(file)).map((path) => {
      const hash = md5(wrong.includes(path) ? "" : readFileSync(join(dirname(file), path)));
      return `<hash><file>${path}</file><md5>${hash}</md5></hash>`;
    });
    return `<hashlist version="1.1">\n${hashes.join("\n")}\n</hashlist>\n`;
  });

export async function writeTree(root, entries) {
  for (const [path, { write }] of Object.entries(entries)) await write(join(root, path), join(basename(root), path));
  for (const path of filesIn(root)) utimesSync(join(root, path), MODIFIED, MODIFIED);
}
