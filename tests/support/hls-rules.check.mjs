// Tests the linter: introduces one error after another into a rendered video, and checks that each is
// reported.
//
//     node tests/support/hls-rules.check.mjs URL

import assert from "node:assert/strict";
import { lint } from "../../scripts/hls/rules.mjs";

const url = process.argv[2];
const cache = new Map();

async function whole(address) {
  if (!cache.has(address)) {
    const response = await fetch(address);
    assert.equal(response.status, 200, address);
    const headers = Object.fromEntries(response.headers);
    cache.set(address, { bytes: Buffer.from(await response.arrayBuffer()), headers });
  }
  return cache.get(address);
}

/** Returns a `fetch` that applies `change` to responses, which are kept in memory. */
function through(change) {
  return async (address, range) => {
    const found = await whole(address);
    const broken = change(address, Buffer.from(found.bytes), { ...found.headers });
    let bytes = broken?.bytes ?? found.bytes;
    if (range) bytes = bytes.subarray(range.offset, range.offset + range.length);
    return { bytes, headers: broken?.headers ?? found.headers };
  };
}

const text = (pattern, edit) => (address, bytes) =>
  pattern.test(address) ? { bytes: Buffer.from(edit(bytes.toString("utf8"))) } : undefined;
const box = (bytes, kind, from = 0) => bytes.indexOf(kind, from, "latin1");
let asked = [];
/** Applies `edit` to the `number`th file whose name matches, counted from 0 in the order of requests. */
const nth = (number, pattern, edit) => (address, bytes, headers) => {
  if (!pattern.test(address)) return undefined;
  if (!asked.includes(address)) asked.push(address);
  return asked[number] === address ? edit(bytes, headers) : undefined;
};
const first = (pattern, edit) => nth(0, pattern, edit);

const MASTER = /master\.m3u8$/;
const BREAKS = {
  "adds up to": text(/480p\/media\.m3u8$/, (list) => list.replace(/#EXTINF:(\d)/, "#EXTINF:1$1")),
  "the target is": text(/480p\/media\.m3u8$/, (list) => list.replace(/TARGETDURATION:\d+/, "TARGETDURATION:1")),
  "do not begin where": text(/480p\/media\.m3u8$/, (list) => list.replace(/#EXTINF.*\n.*\n(#EXT-X-ENDLIST)/, "$1")),
  "ENDLIST is missing": text(/media\.m3u8$/, (list) => list.replace("#EXT-X-ENDLIST\n", "")),
  "several kinds": text(/audio\/media\.m3u8$/, (list) => list.replace("EVENT", "VOD")),
  "several target durations": text(/audio\/media\.m3u8$/, (list) => list.replace(/TARGETDURATION:\d+/, "TARGETDURATION:9")),
  "only some variants": text(MASTER, (list) => list.replace(",CLOSED-CAPTIONS=NONE", "")),
  "does not say that there are no closed captions": text(MASTER, (list) => list.replaceAll(",CLOSED-CAPTIONS=NONE", "")),
  "closed captions of a group": text(MASTER, (list) => list.replaceAll("CLOSED-CAPTIONS=NONE", 'CLOSED-CAPTIONS="x"')),
  "CODECS avc1": text(MASTER, (list) => list.replace(/avc1\.6400..,/, "avc1.64000a,")),
  "AVERAGE-BANDWIDTH": text(MASTER, (list) => list.replace(/AVERAGE-BANDWIDTH=(\d)/, "AVERAGE-BANDWIDTH=1$1")),
  "RESOLUTION": text(MASTER, (list) => list.replace("640x360", "640x358")),
  "FRAME-RATE": text(MASTER, (list) => list.replace(/FRAME-RATE=[\d.]+/, "FRAME-RATE=12.000")),
  "VIDEO-RANGE": text(MASTER, (list) => list.replaceAll(",VIDEO-RANGE=SDR", "")),
  "there is no group": text(MASTER, (list) => list.replace('AUDIO="audio"', 'AUDIO="other"')),
  "no I-frame playlist": text(MASTER, (list) => list.replace(/#EXT-X-I-FRAME-STREAM.*\n/g, "")),
  "has no variants": text(MASTER, (list) =>
    list.replace("#EXT-X-INDEPENDENT", '#EXT-X-CONTENT-STEERING:SERVER-URI="x",PATHWAY-ID="b"\n$&'),
  ),
  "unknown tags": text(/360p\/media\.m3u8$/, (list) => `${list}#EXT-X-NONSENSE\n`),
  "INDEPENDENT-SEGMENTS is missing": text(MASTER, (list) => list.replace("#EXT-X-INDEPENDENT-SEGMENTS\n", "")),
  "does not end with its picture": text(/480p\/iframes\.m3u8$/, (list) =>
    list.replace(/BYTERANGE:(\d+)@/, (_, size) => `BYTERANGE:${Number(size) - 1}@`),
  ),
  "listed at": text(/480p\/iframes\.m3u8$/, (list) => list.replace(/#EXTINF:2\./, "#EXTINF:1.")),
  "a cue from": text(/\.vtt$/, (cues) => cues.replace("00:00:02.500", "00:00:00.500")),
  "a gap": nth(1, /480p\/.*m4s$/, (bytes) => {
    const time = box(bytes, "tfdt") + 8;
    bytes.writeBigUInt64BE(bytes.readBigUInt64BE(time) + 1n, time);
    return { bytes };
  }),
  "does not decode alone": first(/480p\/.*m4s$/, (bytes) => {
    const run = box(bytes, "trun");
    bytes.writeUInt32BE(0x01010000, run + 4 + 4 + 4 + 4 + 8);
    return { bytes };
  }),
  "without an IDR": first(/480p\/.*m4s$/, (bytes) => {
    let at = box(bytes, "mdat") + 4;
    while ((bytes[at + 4] & 0x1f) !== 5) at += 4 + bytes.readUInt32BE(at);
    bytes[at + 4] = (bytes[at + 4] & 0xe0) | 1;
    return { bytes };
  }),
  "no strong ETag": first(/m4s$/, (bytes, headers) => ({ bytes, headers: { ...headers, etag: 'W/"1"' } })),
  "compressed a second time": first(/m4s$/, (bytes, headers) => ({
    bytes,
    headers: { ...headers, "content-encoding": "gzip" },
  })),
  "its type is": (address, bytes, headers) =>
    /360p\/media\.m3u8$/.test(address) ? { bytes, headers: { ...headers, "content-type": "text/plain" } } : undefined,
};

const good = await lint(url, through(() => undefined));
assert.deepEqual(good.must, [], "the video as it is breaks no rule");
for (const [words, change] of Object.entries(BREAKS)) {
  asked = [];
  const report = await lint(url, through(change));
  const seen = report.must.some((line) => line.includes(words));
  assert.ok(seen, `"${words}" was not seen; the linter said: ${JSON.stringify(report.must.slice(0, 5))}`);
}
console.log(`linter: ${good.checks} checks hold, and each of ${Object.keys(BREAKS).length} mistakes is seen`);
