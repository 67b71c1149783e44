// The quality checks of `proxies.mjs`: PSNR, the bit rate of masters, aliasing, and the accuracy of a LUT.

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { run } from "../../tests/support/process.mjs";
import { mean } from "../../tests/support/statistics.mjs";
import { printTable } from "./comparison.mjs";
import { PRESETS } from "./proxy-node.mjs";
import { CAMERA_SOURCES, cameraFile } from "./render-sources.mjs";

/** Three frames. */
const SECONDS = 0.12;
const CONTENTS = { prores: "grain", hevc: "grain, from HEVC", sharp: "fine detail", skin: "skin" };
/** `mbps` is Apple's target for 2160p25. */
const OUTPUTS = {
  proxy: { title: "540-line ProRes Proxy", chroma: 422 },
  lt: { title: "1080-line ProRes LT", chroma: 422 },
  "dailies-plain": { title: "review file", chroma: 420 },
  "prores-422": { title: "ProRes 422 master", chroma: 422, mbps: 492 },
  "prores-hq": { title: "ProRes HQ master", chroma: 422, mbps: 737 },
  "prores-4444": { title: "ProRes 4444 master", chroma: 444, mbps: 1106 },
};
const LOSS_MAX_DB = 0.3;
/** Files are of the same size if they differ by less than this share. */
const SIZE_TOLERANCE = 0.05;
const RATE_TOLERANCE = 0.1;
const ALIASING_MAX_DB = -30;
/** Multiples of the output's Nyquist frequency from which a zone plate must be grey. */
const STOPBAND = 1.5;
const TILE = 16;
/** zscale needs them, and ffmpeg leaves them out of the frame headers of ProRes sources. */
const TAGS = "setparams=range=tv:colorspace=bt709:color_primaries=bt709:color_trc=bt709";

/** The first frame of `file` after `filters`, as bytes. */
async function firstFrame(file, filters) {
  const words = ["-i", file, "-vf", `${TAGS},${filters}`, ..."-frames:v 1 -f rawvideo -".split(" ")];
  return (await run("ffmpeg", words, { encoding: "buffer" })).stdout;
}

async function videoMbps({ file }) {
  const words = "-v error -select_streams v -show_entries stream=bit_rate -of csv=p=0".split(" ");
  return Number.parseInt((await run("ffprobe", [...words, file])).stdout, 10) / 1e6;
}

/** The PSNR of a rendered file against `source`, which is scaled and graded in floating point. */
async function psnr({ file, resolution }, source, lut, chroma) {
  const pixels = `zscale=matrix=709:range=limited:f=lanczos,format=yuv${chroma}p16le,settb=1,setpts=N`;
  const scale = `zscale=${resolution.width}:${resolution.height}:f=lanczos,format=gbrpf32le`;
  const grade = lut ? `${scale},lut3d=${lut}:interp=tetrahedral,` : "";
  const graph = `[0:v]${TAGS},${pixels}[a];[1:v]${TAGS},${grade}${pixels}[b];[a][b]psnr`;
  const { stderr } = await run("ffmpeg", ["-i", file, "-i", source, "-lavfi", graph, "-an", "-f", "null", "-"]);
  return Number(stderr.match(/average:(\S+)/)[1]);
}

/** The contrast that a zone plate keeps where the output can't resolve it, in dB, in the worst tile. */
async function aliasing({ file, resolution: { width, height } }, amplitude) {
  const luma = await firstFrame(file, "extractplanes=y");
  // The plate reaches the source's Nyquist frequency at half of its width.
  const radius = (STOPBAND * (width / 3840) * width) / 2;
  const isResolved = (start, size) => Math.abs(start + TILE / 2 - size / 2) < radius + TILE / 2;

  let worst = 0;
  // The outer tiles are left out, because a filter repeats the pixels at the edge.
  for (let top = TILE; top + 2 * TILE <= height; top += TILE) {
    for (let left = TILE; left + 2 * TILE <= width; left += TILE) {
      if (isResolved(left, width) && isResolved(top, height)) continue;
      const level = (at) => luma.readUInt16LE(2 * ((top + Math.floor(at / TILE)) * width + left + (at % TILE)));
      worst = Math.max(worst, mean(Array.from({ length: TILE ** 2 }, (_, at) => (level(at) - 512) ** 2)));
    }
  }
  return 10 * Math.log10(worst / (amplitude ** 2 / 2));
}

/** The RMS distance of a rendered colour chart from OpenColorIO's result, in 10-bit steps. */
async function lutDistance({ file }, source, lut) {
  // The centres of the 40 × 22 whole patches.
  const centres = "crop=iw:iw*22/40:0:0,zscale=40:22:f=point,format=gbrpf32le";
  const script = ["tests/support/python/colour_reference.py", "lut", lut];
  const expected = execFileSync("target/colour/bin/python", script, { input: await firstFrame(source, centres) });

  const found = await firstFrame(file, centres);
  const square = (_, at) => (1023 * (found.readFloatLE(4 * at) - expected.readFloatLE(4 * at))) ** 2;
  return Math.sqrt(mean(Array.from({ length: found.length / 4 }, square)));
}

/** Prints the checks of the first of `nodes`. Those that compare it with the released binary need a second one. */
export async function checkQuality(nodes, footage, luts, folder) {
  const rows = [];
  const addRow = (check, preset, [ours, released], format, target, isMet) => {
    const result = isMet === undefined ? "" : isMet ? "met" : "MISSED";
    rows.push([check, OUTPUTS[preset].title, format(ours), released ? format(released) : "", target, result]);
  };
  /** Renders `name` on each node, and returns each file with the `value` that `measure` gives it. */
  const measureFiles = async (name, preset, measure) => {
    const source = await cameraFile(name, footage, SECONDS);
    const onNode = async (node, number) => {
      await node.upload(source);
      const proxy = { ...(await node.render(source, "proxies", { preset })), file: join(folder, `${number}.mov`) };
      await node.download(proxy, proxy.file);
      return { mbps: await videoMbps(proxy), value: await measure(proxy, source) };
    };
    return Promise.all(nodes.map(onNode));
  };

  for (const [name, content] of Object.entries(CONTENTS)) {
    for (const [preset, { chroma, mbps }] of Object.entries(OUTPUTS)) {
      const lut = luts[PRESETS[preset]?.lut];
      const files = await measureFiles(name, preset, (proxy, source) => psnr(proxy, source, lut, chroma));
      const [ours, released] = files;
      const isMet =
        released && ours.value >= released.value - LOSS_MAX_DB && ours.mbps <= released.mbps * (1 + SIZE_TOLERANCE);
      const format = (file) => `${file.value.toFixed(2)} dB, ${file.mbps.toFixed(0)} Mbit/s`;
      addRow(`PSNR of ${content}`, preset, files, format, `at most ${LOSS_MAX_DB} dB lower, and no larger`, isMet);

      if (name !== "prores" || !mbps) continue;
      const isKept = Math.abs(ours.mbps / mbps - 1) <= RATE_TOLERANCE;
      const target = `${mbps} Mbit/s ± ${RATE_TOLERANCE * 100} %`;
      addRow("bit rate of grain", preset, files, (file) => `${file.mbps.toFixed(0)} Mbit/s`, target, isKept);
    }
  }

  for (const name of ["zones", "faint-zones"]) {
    const { title, amplitude } = CAMERA_SOURCES[name];
    for (const [preset, withoutLut] of Object.entries({ proxy: "prores-proxy", lt: "lt-plain" })) {
      const files = await measureFiles(name, withoutLut, (proxy) => aliasing(proxy, amplitude));
      const [format, isMet] = [({ value }) => `${value.toFixed(1)} dB`, files[0].value <= ALIASING_MAX_DB];
      addRow(`aliasing of a ${title}`, preset, files, format, `at most ${ALIASING_MAX_DB} dB`, isMet);
    }
  }

  const charts = await measureFiles("chart", "lt", (proxy, source) => lutDistance(proxy, source, luts[33]));
  const [format, isMet] = [
    ({ value }) => `${value.toFixed(2)} of 1023`,
    charts[1] && charts[0].value <= charts[1].value,
  ];
  addRow("the LUT's distance from OpenColorIO", "lt", charts, format, "no larger", isMet);

  printTable(["Check", "Output", "Reelmesh", "Released", "Target", "Result"], rows);
}
