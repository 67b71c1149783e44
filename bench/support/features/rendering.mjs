// The rows that encode video: subclips, masters, proxies, review files and ladders.

import { writeFileSync } from "node:fs";
import { makeShot, sourceFrames, VIEWS } from "../sequence-sources.mjs";
import { encoder, RENDITIONS } from "../tuned-ffmpeg.mjs";
import { hasFrames, nameOf, SAVE, video } from "./media.mjs";
import { input } from "./shell.mjs";

const prores = (codec, profile, format = "yuv422p10le") => `-c:v ${codec} -profile:v ${profile} -pix_fmt ${format}`;
const dnxhr = (profile, format) => `-c:v dnxhd -profile:v dnxhr_${profile} -pix_fmt ${format}`;
const x264 = (preset, rate) => `-c:v libx264 -preset ${preset} ${rate} -pix_fmt yuv420p`;
const STYLE = "font=DejaVu Sans:fontsize=h/30:fontcolor=white:box=1:boxcolor=black";
const text = (words, x, y) => `drawtext=${STYLE}:x=w*${x}:y=h*${y}:text='${words}'`;

/** A peer that encodes one file. Reelmesh verifies every encoded frame, so the peer decodes its file again. */
const encodes = (title, words, audio = "pcm_s24le") => [
  `${title}, decode, b3sum, sync`,
  `ffmpeg ${words} -c:a ${audio} out/peer.mov; ffmpeg -i out/peer.mov -an -f null -; ${SAVE}`,
];

/** A row that downloads a proxy of the video `name`. */
const proxy = (row, name, preset, frames, peer) => {
  const file = `out/proxy.${["h264", "graded"].includes(preset) ? "mp4" : "mov"}`;
  return [row, `reelmesh proxies create '${name}' --preset ${preset} -o ${file}`, peer, hasFrames(file, frames)];
};

const subclips = (format, kbps) => (scale) => {
  const frames = 25 * scale;
  const source = video(format, 50 * Math.ceil(frames / 50 + 1));
  const file = `out/subclip.${source.split(".").at(-1)}`;
  const cut = `-ss 1 -t ${scale} -i ${source}`;
  const copy = ["ffmpeg -c copy, b3sum, sync", `ffmpeg ${cut} -c copy ${file}; ${SAVE}`];
  const veryfast = encodes("x264 veryfast", `${cut} ${x264("veryfast", "-crf 20")}`, "copy");
  const superfast = encodes("x264 superfast", `${cut} ${x264("superfast", `-b:v ${kbps}k`)}`, "copy");
  const master = encodes("prores_aw", `${cut} ${prores("prores_aw", 3)}`);

  // Each mode has its own in point near the middle of a GOP, because two modes could otherwise share a file.
  const row = (mode, first, peer, suffix = "") => {
    const ours = `reelmesh subclips create ${nameOf(source)} --in ${first} --out ${first + frames} --mode ${mode}`;
    return [`subclip-${format}-${mode}${suffix}`, `${ours} -o ${file}`, peer, hasFrames(file, frames)];
  };
  const rows = [
    row("instant", 23, copy),
    row("smart", 24, format === "prores" ? copy : veryfast),
    row("original", 25, { h264: veryfast, hevc10: master, prores: copy }[format]),
    row("encode", 26, veryfast),
    row("encode", 26, superfast, "-superfast"),
  ];
  const outputMb = format === "prores" ? 20 * scale : 0;
  return { size: `${scale} s`, outputMb, prepare: `reelmesh upload ${source} --wait`, rows };
};

function masters(scale) {
  const source = video("prores", 6 * scale);
  const row = (name, preset, title, codec) =>
    proxy(`master-${name}`, nameOf(source), preset, 6 * scale, encodes(title, `-i ${source} ${codec}`));
  return {
    size: `${6 * scale} frames`,
    prepare: `reelmesh upload ${source} --wait; reelmesh proxies presets set lt --codec prores-lt --lines 1080`,
    rows: [
      row("prores-4444", "prores-4444", "prores_aw", prores("prores_aw", 4, "yuv444p10le")),
      row("prores-4444-ks", "prores-4444", "prores_ks", prores("prores_ks", 4, "yuv444p10le")),
      row("prores-hq", "prores-hq", "prores_aw", prores("prores_aw", 3)),
      row("prores-hq-ks", "prores-hq", "prores_ks", prores("prores_ks", 3)),
      row("lt-1080", "lt", "prores_aw", prores("prores_aw", 1)),
      row("dnxhr-hqx", "dnxhr-hqx", "dnxhd", dnxhr("hqx", "yuv422p10le")),
    ],
  };
}

/** A LUT of 33 points, with contrast and crosstalk. */
const LUT = input("show.cube", (path) => {
  const points = Array.from({ length: 33 ** 3 }, (_, index) => {
    const rgb = [index, index / 33, index / 33 ** 2].map((value) => (Math.floor(value) % 33) / 32);
    const mixed = rgb.map((value, channel) => 0.9 * value + 0.1 * rgb[(channel + 1) % 3]);
    return mixed.map((value) => (value * value * (3 - 2 * value)).toFixed(6)).join(" ");
  });
  writeFileSync(path, `LUT_3D_SIZE 33\n${points.join("\n")}\n`);
});

function burnIns(scale) {
  const frames = 25 * scale;
  const source = video("h264", frames);
  const name = nameOf(source);
  const texts = `${text(name, 0.02, 0.9)},${text("", 0.45, 0.9)}:timecode='01\\:00\\:00\\:00':rate=25`;
  const more = [text("Library", 0.02, 0.05), text("%{gmtime\\:%F}", 0.85, 0.05), text("%{n}", 0.9, 0.9)];
  const review = (title, filter) =>
    encodes(title, `-i ${source} -vf "${filter}" ${x264("veryfast", "-crf 18 -bf 2")}`, "aac");
  const graded = review("lut3d, drawtext, x264", `lut3d=${LUT},${texts},${more}`);
  const small = (title, codec) => encodes(`drawtext, ${title}`, `-i ${source} -vf "scale=960:540,${texts}" ${codec}`);
  const preset = (words) => `reelmesh proxies presets set ${words}`;
  const burnIn = "--text 'bottom-centre={timecode}' --text 'bottom-left={name}'";
  return {
    size: `${scale} s`,
    prepare: `reelmesh upload ${source} --wait; reelmesh luts upload ${LUT}
      ${preset("graded --from review --lut show --remove slate")}
      ${preset(`intra --from h264-intra ${burnIn}`)}; ${preset(`lb --from dnxhr-lb ${burnIn}`)}`,
    rows: [
      proxy("review-plain", name, "h264", frames, review("x264 veryfast", "null")),
      proxy("review-lut-burn-ins", name, "graded", frames, graded),
      proxy("proxy-h264-intra-burn-ins", name, "intra", frames, small("x264", x264("ultrafast", "-crf 20 -g 1"))),
      proxy("proxy-dnxhr-lb-burn-ins", name, "lb", frames, small("dnxhd", dnxhr("lb", "yuv422p"))),
    ],
  };
}

/** A folder of 2K EXR frames, which are named `sh010.1001.exr` and so on. */
const shot = (view, count) =>
  input(`exr-${view}-${count}`, async (path) => {
    makeShot(path, await sourceFrames("target/footage/bunny.mp4", { size: "2k", compression: "zip", view }), count);
  });
const framesOf = (pattern) => `-framerate 25 -start_number 1001 -i ${pattern}`;

/** Applies `view` to the frames in parallel. Uncompressed TIFF is the fastest format for the result. */
const oiiotool = (view, count) => `mkdir tiff; tool oiio oiiotool --parallel-frames --frames 1001-${1000 + count} \
  -i:ch=R,G,B '${shot(view, count)}/sh010.#.exr' '--ociodisplay:from=${VIEWS[view].space}' 'sRGB - Display' \
  '${VIEWS[view].ocio}' -d uint8 --compression none -o 'tiff/#.tif'`;

function sequences(scale) {
  const count = 3 * scale;
  const exr = `-apply_trc iec61966_2_1 ${framesOf(`${shot("srgb", count)}/sh010.%04d.exr`)}`;
  const convert = `ffmpeg ${exr} -pix_fmt gbrp10le -start_number 1001 "$OUT/sh020.%04d.dpx"`;
  const dpx = input(`dpx-${count}`, `mkdir "$OUT"; ${convert}`);
  const peer = (title, frames) => encodes(title, `${frames} -vf scale=1024:540 ${prores("prores_aw", 0)}`);
  const [title, encodeTiff] = peer("oiiotool, prores_aw", framesOf("tiff/%04d.tif"));
  const row = (name, video, peer) => proxy(`frames-${name}`, video, "prores-proxy", count, peer);
  return {
    size: `${count} frames of 2K`,
    prepare: `reelmesh upload ${shot("srgb", count)} ${dpx} --fps 25 --wait`,
    rows: [
      row("dpx", "sh020", peer("prores_aw", framesOf(`${dpx}/sh020.%04d.dpx`))),
      row("exr", "sh010", peer("prores_aw", exr)),
      row("exr-oiiotool", "sh010", [title, `${oiiotool("srgb", count)}; ${encodeTiff}`]),
    ],
  };
}

const HLS = "-f hls -hls_time 6 -hls_playlist_type vod -hls_segment_type fmp4 -hls_flags single_file";
const AUDIO = `-map 0:a -c:a aac -b:a 128k ${HLS} out/audio.m3u8`;

/** One ffmpeg process that decodes once, applies `filter`, and scales each rendition from the one above. */
function renditions(inputs, filter, ladder = RENDITIONS) {
  const graph = ladder.map(({ size }, at) => {
    const outputs = at === ladder.length - 1 ? `[v${at}]` : `,split[v${at}][next]`;
    return `${at === 0 ? `${filter},` : "[next]"}scale=${size.split(":")[0]}:-2,format=yuv420p${outputs}`;
  });
  const outputs = ladder.map((it, at) => `-map '[v${at}]' ${encoder(it).join(" ")} ${HLS} out/${it.name}.m3u8`);
  return `ffmpeg ${inputs} -filter_complex '${graph.join(";")}' ${outputs.join(" ")}`;
}

/** One row, from the start of an upload until the video is ready. The peer also stores the original. */
function upload(name, source, frames, title, render) {
  const peer = [`cp, ${title}, b3sum, sync`, `cp -r ${source} out; ${render}; ${SAVE}`];
  const download = "reelmesh download $(reelmesh ls --json | jq -r .id) --mp4 -o top.mp4 >/dev/null";
  const row = [name, `reelmesh upload ${source} --wait`, peer, [`${download}; ${hasFrames("top.mp4")[0]}`, frames]];
  return { size: `${frames} frames`, hasLadder: true, rows: [row] };
}

const ladder = (name, format, frames, title, filter, sizes) => (scale) => {
  const source = video(format, frames * scale);
  return upload(name, source, frames * scale, title, `${renditions(`-i ${source}`, filter, sizes)} ${AUDIO}`);
};
const TONE_MAP = "zscale=t=linear:npl=203,format=gbrpf32le,zscale=p=bt709,tonemap=hable,zscale=t=bt709:m=bt709:r=tv";

function acesLadder(scale) {
  const render = `${oiiotool("aces2", 2 * scale)}; ${renditions(framesOf("tiff/%04d.tif"), "null")}`;
  return upload("ladder-exr-aces2", shot("aces2", 2 * scale), 2 * scale, "oiiotool, x264", render);
}

function proxyLatency(scale) {
  const source = video("360p", 50 * scale);
  const peer = encodes("dnxhd", `-i ${source} ${dnxhr("lb", "yuv422p")}`);
  const rows = [proxy("latency-proxy", nameOf(source), "dnxhr-lb", 50 * scale, peer)];
  return { size: `${2 * scale} s of 360p`, prepare: `reelmesh upload ${source} --wait`, rows };
}

export const RENDERING = [
  subclips("h264", 14_000),
  subclips("hevc10", 10_000),
  subclips("prores", 60_000),
  masters,
  burnIns,
  sequences,
  ladder("ladder-xdcam", "xdcam", 15, "yadif, x264", "yadif"),
  ladder("ladder-hlg", "hlg", 12, "zscale, tonemap, x264", TONE_MAP),
  acesLadder,
  ladder("latency-upload", "360p", 50, "x264", "null", RENDITIONS.slice(-1)),
  proxyLatency,
];
