// Parses the boxes of CMAF init segments and segments (ISO/IEC 14496-12) for the linter.

const CONTAINERS = new Set(["moov", "trak", "mdia", "minf", "stbl", "mvex", "moof", "traf"]);

/** The boxes in `bytes`, including those inside containers. */
export function boxes(bytes, from = 0, to = bytes.length, allowCut = false) {
  const found = [];
  let at = from;
  while (at < to) {
    if (to - at < 8) throw new Error(`half a box head at byte ${at}`);
    let size = bytes.readUInt32BE(at);
    const kind = bytes.toString("latin1", at + 4, at + 8);
    let head = 8;
    if (size === 1) {
      size = Number(bytes.readBigUInt64BE(at + 8));
      head = 16;
    } else if (size === 0) size = to - at;
    if (size < head) throw new Error(`a ${kind} box of ${size} bytes`);
    // In the byte range of one frame, the data box is truncated.
    const cut = at + size > to;
    if (cut && !(allowCut && kind === "mdat")) throw new Error(`the ${kind} box at byte ${at} is cut off`);
    const end = Math.min(at + size, to);
    const box = { kind, start: at, body: at + head, end, cut };
    if (CONTAINERS.has(kind)) box.children = boxes(bytes, at + head, end);
    found.push(box);
    at = end;
  }
  return found;
}

export function child(list, ...path) {
  let here = { children: list };
  for (const kind of path) {
    const all = (here.children ?? []).filter((box) => box.kind === kind);
    if (all.length !== 1) throw new Error(`${all.length} ${kind} boxes instead of one`);
    here = all[0];
  }
  return here;
}

/** Parses an init segment. */
export function init(bytes) {
  const top = boxes(bytes);
  child(top, "ftyp");
  const trak = child(top, "moov", "trak");
  const mdia = child(trak.children, "mdia");
  const mdhd = child(mdia.children, "mdhd");
  const wide = bytes[mdhd.body] === 1;
  const timescale = bytes.readUInt32BE(mdhd.body + 4 + (wide ? 16 : 8));
  const hdlr = child(mdia.children, "hdlr");
  const handler = bytes.toString("latin1", hdlr.body + 8, hdlr.body + 12);
  const tkhd = child(trak.children, "tkhd");
  const width = bytes.readUInt32BE(tkhd.end - 8) >>> 16;
  const height = bytes.readUInt32BE(tkhd.end - 4) >>> 16;
  const trex = child(top, "moov", "mvex", "trex");
  const word = (index) => bytes.readUInt32BE(trex.body + 4 + index * 4);
  const defaults = { duration: word(2), size: word(3), flags: word(4) };
  const stsd = child(mdia.children, "minf", "stbl", "stsd");
  const [entry] = boxes(bytes, stsd.body + 8, stsd.end);
  return { timescale, handler, width, height, defaults, codec: codec(bytes, entry), entry: entry.kind };
}

/** The RFC 6381 codec string of a sample entry. */
function codec(bytes, entry) {
  if (entry.kind === "avc1") {
    const avcc = child(boxes(bytes, entry.body + 78, entry.end), "avcC");
    return `avc1.${bytes.toString("hex", avcc.body + 1, avcc.body + 4)}`;
  }
  if (entry.kind === "av01") {
    // AV1 Codec ISO Media File Format Binding, 2.3.3 and 5.
    const av1c = child(boxes(bytes, entry.body + 78, entry.end), "av1C");
    const [first, second] = bytes.subarray(av1c.body + 1);
    const bits = second & 0x20 ? "12" : second & 0x40 ? "10" : "08";
    return `av01.${first >> 5}.${String(first & 31).padStart(2, "0")}${second & 0x80 ? "H" : "M"}.${bits}`;
  }
  if (entry.kind === "mp4a") {
    const esds = child(boxes(bytes, entry.body + 28, entry.end), "esds");
    const descriptors = bytes.subarray(esds.body + 4, esds.end);
    const { type, config } = audioConfig(descriptors);
    let object = config[0] >> 3;
    if (object === 31) object = 32 + (((config[0] & 7) << 3) | (config[1] >> 5));
    return `mp4a.${type.toString(16)}.${object}`;
  }
  throw new Error(`a sample entry that the linter does not know: ${entry.kind}`);
}

/** Object type and AudioSpecificConfig from an ES descriptor (ISO/IEC 14496-1, 7.2.6). */
function audioConfig(bytes) {
  let at = 0;
  const open = (tag) => {
    if (bytes[at] !== tag) throw new Error(`descriptor ${bytes[at]} instead of ${tag}`);
    at += 1;
    let size = 0;
    for (;;) {
      const byte = bytes[at];
      at += 1;
      size = (size << 7) | (byte & 0x7f);
      if (!(byte & 0x80)) return size;
    }
  };
  open(3);
  at += 3;
  open(4);
  const type = bytes[at];
  at += 13;
  const size = open(5);
  return { type, config: bytes.subarray(at, at + size) };
}

/** The fragments of a segment: times in ticks, samples in decoding order. */
export function fragments(bytes, defaults, allowCut = false) {
  const top = boxes(bytes, 0, bytes.length, allowCut);
  const found = [];
  for (const [index, moof] of top.entries()) {
    if (moof.kind !== "moof") continue;
    const mdat = top[index + 1];
    if (mdat?.kind !== "mdat") throw new Error("a moof without its mdat behind it");
    found.push({ ...fragment(bytes, moof, defaults), mdat, start: moof.start });
  }
  return found;
}

function fragment(bytes, moof, track) {
  const traf = child(moof.children, "traf");
  const tfhd = child(traf.children, "tfhd");
  const flags = bytes.readUInt32BE(tfhd.body) & 0xffffff;
  let at = tfhd.body + 8 + (flags & 1 ? 8 : 0) + (flags & 2 ? 4 : 0);
  const take = (present, otherwise) => {
    if (!present) return otherwise;
    at += 4;
    return bytes.readUInt32BE(at - 4);
  };
  const duration = take(flags & 8, track.duration);
  const size = take(flags & 0x10, track.size);
  const sampleFlags = take(flags & 0x20, track.flags);
  const tfdt = child(traf.children, "tfdt");
  const time =
    bytes[tfdt.body] === 1 ? Number(bytes.readBigUInt64BE(tfdt.body + 4)) : bytes.readUInt32BE(tfdt.body + 4);
  const trun = child(traf.children, "trun");
  const version = bytes[trun.body];
  const run = bytes.readUInt32BE(trun.body) & 0xffffff;
  const count = bytes.readUInt32BE(trun.body + 4);
  at = trun.body + 8;
  take(run & 1, 0);
  const first = take(run & 4, null);
  const samples = [];
  for (let index = 0; index < count; index += 1) {
    const sample = {
      duration: take(run & 0x100, duration),
      size: take(run & 0x200, size),
    };
    const own = take(run & 0x400, index === 0 && first !== null ? first : sampleFlags);
    sample.sync = (own & 0x10000) === 0;
    const offset = take(run & 0x800, 0);
    sample.offset = version === 0 ? offset : offset | 0;
    samples.push(sample);
  }
  return { time, samples };
}

/** Whether a video sample has an IDR picture (H.264), or begins with a sequence header (AV1). */
export const startsDecoding = ({ entry }, bytes) =>
  entry === "av01" ? ((bytes[0] >> 3) & 15) === 1 : nalKinds(bytes).includes(5);

/** Types of the NAL units in an AVC sample with four-byte lengths. */
function nalKinds(bytes) {
  const kinds = [];
  let at = 0;
  while (at + 4 <= bytes.length) {
    const size = bytes.readUInt32BE(at);
    if (size === 0 || at + 4 + size > bytes.length) throw new Error("a NAL unit that is cut off");
    kinds.push(bytes[at + 4] & 0x1f);
    at += 4 + size;
  }
  return kinds;
}

/**
 * Whether a frame has closed captions (ATSC A/53 part 4): a control code of CEA-608, or the start of a packet
 * of CEA-708. Padding is always present and does not count.
 */
export function captioned(bytes) {
  let at = 0;
  while (at + 4 < bytes.length) {
    const size = bytes.readUInt32BE(at);
    const unit = bytes.subarray(at + 4, at + 4 + size);
    at += 4 + size;
    if ((unit[0] & 0x1f) !== 6) continue;
    const plain = Buffer.from(unit.toString("latin1").replaceAll("\0\0\x03", "\0\0"), "latin1");
    const head = plain.indexOf("GA94\x03", 0, "latin1");
    if (head < 0) continue;
    const count = plain[head + 5] & 0x1f;
    for (let pair = head + 7; pair < head + 7 + count * 3; pair += 3) {
      const [kind, first, second] = plain.subarray(pair, pair + 3);
      if (!(kind & 4)) continue;
      if ((kind & 3) < 2 && (first & 0x70) === 0x10) return true;
      if ((kind & 3) === 3 && (second & 0x1f) > 0 && second >> 5 > 0) return true;
    }
  }
  return false;
}
