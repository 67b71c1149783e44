// Pure: reads the sound segments of a stream: its playlist (RFC 8216), and the coded frames in fragmented MP4
// (ISO/IEC 14496-12).

export interface Playlist {
  /** URL of the header that all segments share. */
  header: string;
  segments: readonly Segment[];
}

export interface Segment {
  url: string;
  /** In seconds. */
  start: number;
  end: number;
}

export function parsePlaylist(text: string, base: string): Playlist {
  const url = (relative: string) => new URL(relative, base).href;
  const segments: Segment[] = [];
  let header = "";
  let start = 0;
  let length = 0;
  for (const line of text.split(/\r?\n/)) {
    const map = /^#EXT-X-MAP:.*URI="([^"]+)"/.exec(line)?.[1];
    const duration = /^#EXTINF:([\d.]+)/.exec(line)?.[1];
    if (map) header = url(map);
    else if (duration) length = Number(duration);
    else if (line && !line.startsWith("#")) {
      segments.push({ url: url(line), start, end: start + length });
      start += length;
    }
  }
  return { header, segments };
}

/** The URL of the first sound track in a multivariant playlist: the mix, if there is one. */
export function firstSound(text: string, base: string): string | null {
  const uri = /^#EXT-X-MEDIA:(?=.*TYPE=AUDIO).*URI="([^"]+)"/m.exec(text)?.[1];
  return uri === undefined ? null : new URL(uri, base).href;
}

interface Box {
  type: string;
  content: DataView;
}

function* boxes(data: DataView): Generator<Box> {
  for (let at = 0; at + 8 <= data.byteLength;) {
    const size = data.getUint32(at) || data.byteLength - at;
    if (size < 8 || at + size > data.byteLength) return;
    const type = String.fromCharCode(...[4, 5, 6, 7].map((place) => data.getUint8(at + place)));
    yield { type, content: new DataView(data.buffer, data.byteOffset + at + 8, size - 8) };
    at += size;
  }
}

/** The first box at a path such as `moov/trak`. */
function find(data: DataView, path: string): DataView | null {
  let found: DataView | null = data;
  for (const type of path.split("/")) {
    found = found && ([...boxes(found)].find((box) => box.type === type)?.content ?? null);
  }
  return found;
}

const view = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Sizes of the fields before the boxes inside. */
const STSD_FIELDS = 8;
const SAMPLE_ENTRY_FIELDS = 28;

/** The `AudioSpecificConfig` of an AAC track, from its header; `null` if there is none. */
export function aacConfig(header: Uint8Array): Uint8Array | null {
  const stsd = find(view(header), "moov/trak/mdia/minf/stbl/stsd");
  if (!stsd) return null;
  const entry = [...boxes(part(stsd, STSD_FIELDS))][0];
  const esds = entry && find(part(entry.content, SAMPLE_ENTRY_FIELDS), "esds");
  if (!esds) return null;
  // Descriptors are nested (ISO/IEC 14496-1, 7.2.6): 3 has 4, and 4 has 5, which is the wanted one.
  let at = 4;
  while (at < esds.byteLength) {
    const tag = esds.getUint8(at++);
    let size = 0;
    for (let more = true; more && at < esds.byteLength; at += 1) {
      const byte = esds.getUint8(at);
      size = size * 128 + (byte & 127);
      more = byte > 127;
    }
    if (tag === 5) return new Uint8Array(esds.buffer, esds.byteOffset + at, size);
    at += tag === 3 ? 3 : 13;
  }
  return null;
}

function part(data: DataView, from: number): DataView {
  return new DataView(data.buffer, data.byteOffset + from, data.byteLength - from);
}

/** The coded frames of a segment, in order. */
export function codedFrames(segment: Uint8Array): Uint8Array[] {
  const frames: Uint8Array[] = [];
  let sizes: number[] = [];
  for (const { type, content } of boxes(view(segment))) {
    if (type === "moof") sizes = sizesIn(content);
    if (type !== "mdat") continue;
    let at = 0;
    for (const size of sizes) {
      frames.push(new Uint8Array(content.buffer, content.byteOffset + at, size));
      at += size;
    }
    sizes = [];
  }
  return frames;
}

/** Sizes of the frames that a fragment describes (8.8.7 and 8.8.8). */
function sizesIn(moof: DataView): number[] {
  const sizes: number[] = [];
  for (const traf of boxes(moof)) {
    if (traf.type !== "traf") continue;
    const tfhd = find(traf.content, "tfhd");
    if (!tfhd) continue;
    const given = tfhd.getUint32(0);
    const before = 8 + (given & 1 ? 8 : 0) + (given & 2 ? 4 : 0) + (given & 8 ? 4 : 0);
    const usual = given & 16 ? tfhd.getUint32(before) : 0;
    for (const { type, content: trun } of boxes(traf.content)) {
      if (type !== "trun") continue;
      const flags = trun.getUint32(0);
      const count = trun.getUint32(4);
      const has = (flag: number) => (flags & flag ? 4 : 0);
      const fields = has(0x100) + has(0x200) + has(0x400) + has(0x800);
      const first = 8 + has(1) + has(4) + has(0x100);
      for (let index = 0; index < count; index += 1)
        sizes.push(flags & 0x200 ? trun.getUint32(first + index * fields) : usual);
    }
  }
  return sizes;
}

/** AAC-LC, 48 kHz, stereo. */
const USUAL_CONFIG = new Uint8Array([0x11, 0x90]);

/** Coded frames as a file of their own, in which each has a header (ADTS: ISO/IEC 14496-3, 1.A.2). */
export function withHeaders(
  config: Uint8Array | null,
  frames: readonly Uint8Array[],
): Uint8Array<ArrayBuffer> {
  const [first = 0, second = 0] = config ?? USUAL_CONFIG;
  const profile = (first >> 3) - 1;
  const rate = ((first & 7) << 1) | (second >> 7);
  const channels = (second >> 3) & 15;
  const size = frames.reduce((sum, { length }) => sum + length + 7, 0);
  const all = new Uint8Array(size);
  let at = 0;
  for (const frame of frames) {
    const length = frame.length + 7;
    all.set(
      [
        0xff,
        0xf1,
        (profile << 6) | (rate << 2) | (channels >> 2),
        ((channels & 3) << 6) | (length >> 11),
        (length >> 3) & 0xff,
        ((length & 7) << 5) | 0x1f,
        0xfc,
      ],
      at,
    );
    all.set(frame, at + 7);
    at += length;
  }
  return all;
}
