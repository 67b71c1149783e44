import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { aacConfig, codedFrames, firstSound, parsePlaylist, withHeaders } from "./segments";

const FOLDER = new URL("./fixtures/audio/", import.meta.url);
const read = (name: string) => new Uint8Array(readFileSync(new URL(name, FOLDER)));

it("reads a playlist", () => {
  const text = readFileSync(new URL("media.m3u8", FOLDER), "utf8");
  const { header, segments } = parsePlaylist(text, "http://node/hls/a/media.m3u8");
  expect(header).toMatch(/^http:\/\/node\/hls\/a\/init-.*\.mp4$/);
  expect(segments.map(({ start, end }) => [start, end])).toEqual([
    [0, 5.994667],
    [5.994667, 8],
  ]);
});

it("finds the sound of a stream", () => {
  const text = readFileSync(new URL("../master.m3u8", FOLDER), "utf8");
  expect(firstSound(text, "http://node/hls/a/master.m3u8")).toBe("http://node/hls/a/audio/media.m3u8");
  expect(firstSound("#EXTM3U", "http://node/hls/a/master.m3u8")).toBe(null);
});

it("finds every frame of the sound", () => {
  const names = readdirSync(FOLDER).sort();
  const header = names.find((name) => name.startsWith("init")) ?? "";
  // AAC-LC, 48 kHz, stereo (ISO/IEC 14496-3, 1.6.2.1).
  expect([...(aacConfig(read(header)) ?? [])].slice(0, 2)).toEqual([0x11, 0x90]);
  const segments = names.filter((name) => name.endsWith(".m4s")).map(read);
  const frames = segments.map(codedFrames);
  // Only the last segment is a fixture: 2 seconds, at 1024 samples per frame.
  expect(frames.map(({ length }) => length)).toEqual([94]);
  for (const [index, segment] of segments.entries()) {
    const bytes = frames[index]?.reduce((sum, { length }) => sum + length, 0) ?? 0;
    expect(segment.length - bytes).toBeLessThan(segment.length / 10);
  }
});

it("makes a file of frames that any decoder reads", () => {
  const frames = [new Uint8Array(300).fill(7), new Uint8Array(20).fill(8)];
  const file = withHeaders(null, frames);
  // The length has 13 bits and counts the header.
  expect([...file.subarray(0, 7)]).toEqual([0xff, 0xf1, 0x4c, 0x80, 307 >> 3, ((307 & 7) << 5) | 0x1f, 0xfc]);
  expect(file.subarray(7, 307)).toEqual(frames[0]);
  expect(file.subarray(314)).toEqual(frames[1]);
});
