// Writes a camera card with spanned recordings and images, whose frames show their numbers.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { FRAME_RATE, makeNumberedVideo } from "../farm/frames.mjs";
import { writeInFolder } from "../files.mjs";

/** Nodes fetch originals in chunks of this size. */
const CHUNK_BYTES = 4 << 20;
const M2TS_PACKET_BYTES = 192;
const M2TS_VIDEO_PID = 0x1011;
/** Noise makes a small video large. */
const NOISY_H264 = "-vf noise=alls=40:allf=t -c:v libx264 -preset ultrafast -qp 20 -g 25";

export const SPANNED_SECONDS = 10;
/** The second file of a spanned recording starts within a few frames of this one. */
export const SPLIT_FRAME = (SPANNED_SECONDS * FRAME_RATE) / 2;

/** The recordings on the card. `number` is drawn into each frame. */
export const AVCHD = { number: 1, paths: ["00000", "00001"].map((name) => `PRIVATE/AVCHD/BDMV/STREAM/${name}.MTS`) };
export const GOPRO = { number: 2, paths: ["DCIM/100GOPRO/GX010123.MP4", "DCIM/100GOPRO/GX020123.MP4"] };
export const PHOTO = { number: 3, paths: ["DCIM/100GOPRO/GOPR0124.JPG"] };
export const GIF = { number: 4, paths: ["DCIM/100MEDIA/loop.gif"] };
export const DOLBY_VISION = { number: 5, paths: ["DCIM/100MEDIA/IMG_0001.MP4"] };
export const RECORDINGS = [AVCHD, GOPRO, PHOTO, GIF, DOLBY_VISION];

/** Files that are stored, but are not videos. */
const OTHER_FILES = ["PRIVATE/AVCHD/BDMV/INDEX.BDM", "PRIVATE/AVCHD/AVCHDTN/THUMB.JPG"];
export const CARD_FILES = [...RECORDINGS.flatMap(({ paths }) => paths), ...OTHER_FILES];

/** An MP4 box. */
export function box(type, content) {
  const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(type, "latin1"), content]);
  bytes.writeUInt32BE(bytes.length);
  return bytes;
}

/** Splits one transport stream in the middle of a frame, as a camera does at the file size limit. */
async function writeAvchd([first, second]) {
  const codecs = `${NOISY_H264} -c:a ac3 -f mpegts -mpegts_m2ts_mode 1`;
  await makeNumberedVideo(first, AVCHD.number, SPANNED_SECONDS, { codecs });
  const whole = readFileSync(first);
  let cut = Math.floor(whole.length / 2 / M2TS_PACKET_BYTES) * M2TS_PACKET_BYTES;
  // The flags above the PID are clear in a packet that continues a frame.
  while (whole.readUInt16BE(cut + 5) !== M2TS_VIDEO_PID) cut += M2TS_PACKET_BYTES;
  writeFileSync(first, whole.subarray(0, cut));
  writeFileSync(second, whole.subarray(cut));
}

function writeChapters([first]) {
  const chapters = `-f segment -segment_frames ${SPLIT_FRAME} -segment_start_number 1 -reset_timestamps 1`;
  const codecs = `${NOISY_H264} -c:a aac ${chapters} -avoid_negative_ts disabled`;
  return makeNumberedVideo(join(dirname(first), "GX%02d0123.MP4"), GOPRO.number, SPANNED_SECONDS, { codecs });
}

/** Signals Dolby Vision profile 8 in the sample entry. The index is at the end of the file, so no samples move. */
async function writeDolbyVision([file]) {
  await makeNumberedVideo(file, DOLBY_VISION.number, 1);
  const bytes = readFileSync(file);
  const added = box("dvvC", Buffer.concat([Buffer.from([1, 0, 8 << 1, 0x0d, 0x40])], 24));
  let start = bytes.lastIndexOf("moov") - 4;
  let end;
  for (const parent of ["moov", "trak", "mdia", "minf", "stbl", "stsd", "avc1"]) {
    start = bytes.indexOf(parent, start) - 4;
    end = start + bytes.readUInt32BE(start);
    bytes.writeUInt32BE(end - start + added.length, start);
  }
  writeFileSync(file, Buffer.concat([bytes.subarray(0, end), added, bytes.subarray(end)]));
}

export async function writeCard(folder) {
  const filesOf = ({ paths }) => paths.map((path) => join(folder, path));
  for (const file of RECORDINGS.flatMap(filesOf)) mkdirSync(dirname(file), { recursive: true });
  for (const path of OTHER_FILES) writeInFolder(join(folder, path), path);
  await writeAvchd(filesOf(AVCHD));
  await writeChapters(filesOf(GOPRO));
  await writeDolbyVision(filesOf(DOLBY_VISION));
  await makeNumberedVideo(filesOf(PHOTO)[0], PHOTO.number, 1, { codecs: "-pix_fmt yuvj420p -frames:v 1 -update 1" });
  await makeNumberedVideo(filesOf(GIF)[0], GIF.number, 1, { codecs: "-pix_fmt gray" });
  for (const file of [AVCHD, GOPRO].flatMap(filesOf))
    assert.ok(statSync(file).size > CHUNK_BYTES, `${file} has several chunks`);
}
