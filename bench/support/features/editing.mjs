// The rows that work on many events or takes: timelines, pulls, string-outs and audio sync.

import { writeFileSync } from "node:fs";
import { edl, otio } from "../../../tests/support/pulls/timelines.mjs";
import { encoder, RENDITIONS } from "../tuned-ffmpeg.mjs";
import { API, CURL, hasFiles, hasFrames, nameOf, SAVE, video } from "./media.mjs";
import { input } from "./shell.mjs";

/**
 * The timelines `list` (EDL) and `json` (OTIO). From each of their videos, they have `count` events of `length` frames
 * that start `stride` frames apart. `forEach` runs a command for the events of the first video, with each one's number
 * in `$n`, and ffmpeg's input in `$cut`.
 */
function edit(format, { videos = 1, count, stride, length }) {
  // Videos of the same length would be duplicates.
  const sources = Array.from({ length: videos }, (_, index) => {
    const frames = 50 * Math.ceil((count * stride + length) / 50 + index);
    const path = video(format, frames);
    return { path, name: nameOf(path), reel: "AX", start: 3600 * 25, frames };
  });
  const eventsOf = (source) => Array.from({ length: count }, (_, index) => ({ source, first: index * stride, length }));
  const events = sources.flatMap(eventsOf);
  const [list, json] = [edl, otio].map((write) =>
    input(`${format}-${events.length}.${write.name}`, (file) => writeFileSync(file, write(events))),
  );

  const cut = `-ss $((n * ${stride * 40}))ms -t ${length * 40}ms -i ${sources[0].path}`;
  const forEach = (command) => `for n in {0..${count - 1}}; do cut="${cut}"; ${command}; done`;
  const [paths, names] = ["path", "name"].map((key) => sources.map((source) => source[key]).join(" "));
  return { count: events.length, names, list, json, forEach, upload: `reelmesh upload ${paths} --wait` };
}

const convert = (from, to) => [
  "OpenTimelineIO, sync",
  `tool otio otioconvert -i ${from} -o out/cut.${to} ${from.endsWith("edl") ? "-a rate=25" : ""}; sync`,
];

/** The events are spread over several videos, because a video's number of subclips is limited. */
const timelines = (isExport) => (scale) => {
  const { count, names, list, json, upload } = edit("tiny", { videos: scale, count: 250, stride: 1, length: 10 });
  const load = (file) => `reelmesh subclips import ${file}`;
  const save = (format, to) => `reelmesh subclips export ${names} --format ${format} -o out/cut.${to}`;
  const hasSubclips = [`for name in ${names}; do reelmesh subclips ls $name --json; done | wc -l`, count];
  const hasClips = [`jq '.tracks.children[0].children | length' out/cut.otio`, count];
  const items = "len(tree.parse('out/cut.xml').findall('.//sequence/media/video/track/clipitem'))";
  const hasItems = [`tool otio python -c "import xml.etree.ElementTree as tree; print(${items})"`, count];

  const imports = [
    ["timeline-import-edl", load(list), convert(list, "otio"), hasSubclips],
    ["timeline-import-otio", load(json), convert(json, "otio"), hasSubclips],
    ["timeline-convert", `${load(list)} --format otio -o out/cut.otio`, convert(list, "otio"), hasClips],
  ];
  const exports = [
    ["timeline-export-otio", save("otio", "otio"), convert(json, "otio"), hasClips],
    ["timeline-export-fcp7xml", save("fcp7xml", "xml"), convert(json, "xml"), hasItems],
  ];
  const prepare = isExport ? `${upload}; ${load(list)}` : upload;
  return { size: `${count} events`, isolates: !isExport, prepare, rows: isExport ? exports : imports };
};

function pull(name, { count, list, forEach, upload }) {
  const copies = `${forEach("ffmpeg $cut -c copy out/$n.mov")}; ascmhl create -n -h xxh128 out; ${SAVE}`;
  const peer = ["ffmpeg -c copy per event, ascmhl, b3sum, sync", copies];
  const row = [name, `reelmesh pull ${list} -o out`, peer, hasFiles("*.m[op][v4]", count)];
  return { size: `${count} events`, prepare: upload, rows: [row] };
}

const longGopEdit = (scale) => edit("360p", { count: 25 * scale, stride: 50, length: 20 });
const longGopPull = (scale) => pull("pull-long-gop", longGopEdit(scale));
const proresEdit = (scale) => edit("prores-hq", { count: 2 * scale, stride: 52, length: 50 });
const proresPull = (scale) => ({ ...pull("pull-prores", proresEdit(scale)), outputMb: 100 * scale });

/** The files of this pull are already cut. */
function pythonPull(scale) {
  const { count, list, upload } = longGopEdit(scale);
  const cli = `reelmesh pull ${list} -o`;
  const row = ["pull-python", `client 'pull("${list}", "out")'`, ["the CLI", `${cli} out`], hasFiles("*.mp4", count)];
  return { size: `${count} events`, prepare: `${upload}; ${cli} first`, rows: [row] };
}

/** Reelmesh also encodes a small rendition for review links, so the peer does too. */
function stringout(scale) {
  const { count, list, forEach, upload } = edit("720p", { count: 10 * scale, stride: 13, length: 12 });
  const [large, small] = [{ ...RENDITIONS[1], maxKbps: 8000 }, RENDITIONS[2]].map((it) => encoder(it).join(" "));
  const encode = forEach(`ffmpeg $cut ${large} -c:a pcm_s16le $n.mov -s 852x480 ${small} -an out/$n.mp4`);
  const join = `printf 'file %s.mov\\n' {0..${count - 1}} >list; ffmpeg -f concat -i list -c:v copy out/cut.mp4`;
  const peer = ["x264 per event at two sizes, concat, b3sum, sync", `${encode}; ${join}; ${SAVE}`];
  const prepare = `${upload}; reelmesh stringouts create Cut --timeline ${list}`;
  const row = [
    "stringout",
    "reelmesh stringouts render Cut -o out/cut.mp4",
    peer,
    hasFrames("out/cut.mp4", 12 * count),
  ];
  return { size: `${count} events of 720p`, prepare, rows: [row] };
}

/** Each recording has 15 s of random tone bursts, and its video has 10 s of them, from 2.5 s on. */
function audioSync(scale) {
  const count = 5 * scale;
  const random = (salt) => `mod(sin(floor(6*t+2*sin(2.3*t+$n))*${salt}+$n)*43758.5,1)`;
  const burst = `(sin(2*PI*t*(300+3000*${random(12.9898)}))+val(0)/3)*pow(${random(78.233)},2)/2`;
  const bursts = `-f lavfi -i "anoisesrc=r=16000:d=15:seed=$n,aeval='${burst}'" -ar 48000 -ac 2`;
  const takes = input(
    `takes-${count}`,
    `mkdir "$OUT"; for n in {1..${count}}; do ffmpeg ${bursts} -c:a pcm_s24le "$OUT/audio$n.wav"
      ffmpeg -f lavfi -i color=gray:128x72:25:10 -ss 2.5 -t 10 -i "$OUT/audio$n.wav" -t 10 "$OUT/video$n.mp4"; done`,
  );
  const matches = `${CURL} ${API}/synced-sound?doubtful=false`;
  const wait = `for _ in {1..600}; do [[ $(${matches}) =~ '"total":${count}'[,}] ]] && break; sleep 0.1; done`;
  const pcm = "-ac 1 -ar 8000 -f f32le";
  const script = `cp ${takes}/*.wav out
    for n in {1..${count}}; do ffmpeg -i ${takes}/video$n.mp4 ${pcm} video$n.raw
      ffmpeg -i out/audio$n.wav ${pcm} audio$n.raw -ac 2 -c:a aac -b:a 128k out/audio$n.m4a; done
    tool oiio python "$ROOT/bench/support/features/audio_sync.py" ${count}; ${SAVE}`;
  const peer = ["cp, ffmpeg with AAC for playback, numpy, b3sum, sync", script];
  const inSync = `${matches} | jq '[.items[] | select(.is_used and (.start_ns + 2.5e9 | fabs) < 1e7)] | length'`;
  const row = ["audio-sync", `reelmesh upload ${takes}/*.wav --wait; ${wait}`, peer, [inSync, count]];
  return { size: `${count} pairs`, prepare: `reelmesh upload ${takes}/*.mp4 --wait`, rows: [row] };
}

export const EDITING = [timelines(false), timelines(true), longGopPull, pythonPull, proresPull, stringout, audioSync];
