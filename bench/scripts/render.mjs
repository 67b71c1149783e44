// Compares the upload-to-ready time of a clip, with bit rate and SSIM, with the ffmpeg command for the same
// ladder.
//
//   [ROUNDS=3] node bench/scripts/render.mjs PROGRAM CLIP [--times FOLDER | --quality FOLDER]
//
// Measure times on an idle machine; quality does not depend on the load. So `--times` leaves the renditions
// in FOLDER, and `--quality` analyses them later.
//
// @setup bench footage
// @build release
// @args target/footage/clip-60s-1080p30.mp4

import { execFileSync } from "node:child_process";
import { readFileSync, readdirSync, statSync, writeFileSync, mkdirSync } from "node:fs";
import { loadavg, cpus } from "node:os";
import { basename, join } from "node:path";
import { fetchJson } from "../../tests/support/api.mjs";
import { downloadRendition, RUNGS } from "../../tests/support/ladder.mjs";
import { TestNode } from "../../tests/support/node.mjs";
import { run, temporaryFolder } from "../../tests/support/process.mjs";
import { median } from "../../tests/support/statistics.mjs";

const [program, clip, only, folder] = process.argv.slice(2);
if (!program || !clip || (only && (!["--times", "--quality"].includes(only) || !folder))) {
  console.error("usage: render.mjs PROGRAM CLIP [--times FOLDER | --quality FOLDER]");
  process.exit(2);
}
const rounds = Number(process.env.ROUNDS ?? 3);
const work = folder ?? temporaryFolder("bench");
mkdirSync(work, { recursive: true });
const seconds = (from) => Number(process.hrtime.bigint() - from) / 1e9;

const probe = (file, entry) =>
  execFileSync("ffprobe", ["-v", "error", "-select_streams", "v", "-show_entries", entry, "-of", "csv=p=0", file])
    .toString()
    .trim()
    .split("\n")[0]
    .replace(/,$/, "");
const duration = Number(probe(clip, "stream=duration"));
const rate = probe(clip, "stream=r_frame_rate");

// Frames are paired by number, so both inputs get the same timestamps; SSIM "All" is reported.
const ssim = (file, size) => {
  const [width, height] = size.split("x");
  const filter =
    `[0:v]settb=1/1000,setpts=N,format=yuv420p[a];` +
    `[1:v]scale=${width}:${height}:flags=lanczos,settb=1/1000,setpts=N,format=yuv420p[b];[a][b]ssim`;
  const child = execFileSync(
    "sh",
    ["-c", `ffmpeg -hide_banner -i "$0" -i "$1" -filter_complex "$2" -an -f null - 2>&1`, file, clip, filter],
    { maxBuffer: 1 << 26 },
  ).toString();
  return Number(child.match(/All:([0-9.]+)/)?.[1]);
};

// `keep` is the setting `keep_top`: whether the source may be its own top rendition.
const ours = async (keep) => {
  const node = await TestNode.create(program, "bench", { settings: `[render]\nkeep_top = "${keep}"` });
  await node.start();
  await node.encoders();
  const start = process.hrtime.bigint();
  await run(program, ["upload", "--json", "--wait", "--to", node.url, clip]);
  const wall = seconds(start);
  const [video] = (await fetchJson(`${node.url}/api/v1/videos`)).items;
  const base = new URL(video.hls_url, node.url);
  const results = [];
  for (const rung of RUNGS) {
    const file = join(work, `ours-${keep}-${rung.name}.mp4`);
    const bytes = await downloadRendition(base, rung.name, file);
    results.push({ ...rung, file, kbps: (bytes * 8) / duration / 1000 });
  }
  await node.remove();
  return { wall, results, kept: video.renditions[0].copy, because: video.encoded_because };
};

const theirs = () => {
  const gop = 2 * Math.round(Number(rate.split("/")[0]) / Number(rate.split("/")[1] ?? 1));
  const outputs = RUNGS.flatMap((rung, number) => {
    const folder = join(work, `veryfast-${rung.name}`);
    mkdirSync(folder, { recursive: true });
    return [
      "-map", `[v${number}]`, "-map", "0:a?", "-c:v", "libx264", "-preset", "veryfast", "-b:v", `${rung.kbps}k`,
      "-g", `${gop}`, "-keyint_min", `${gop}`, "-sc_threshold", "0", "-c:a", "aac", "-b:a", "128k",
      "-f", "hls", "-hls_time", "6", "-hls_playlist_type", "vod", "-hls_segment_type", "fmp4",
      join(folder, "media.m3u8"),
    ];
  });
  const split = `[0:v]split=${RUNGS.length}${RUNGS.map((_, number) => `[s${number}]`).join("")}`;
  const scales = RUNGS.map(({ size }, number) => `[s${number}]scale=${size}[v${number}]`);
  const start = process.hrtime.bigint();
  execFileSync("ffmpeg", ["-v", "error", "-y", "-i", clip, "-filter_complex", [split, ...scales].join(";"), ...outputs]);
  const wall = seconds(start);
  const results = RUNGS.map((rung) => {
    const folder = join(work, `veryfast-${rung.name}`);
    const bytes = readdirSync(folder).reduce((sum, name) => sum + (/\.(m4s|mp4)$/.test(name) ? statSync(join(folder, name)).size : 0), 0);
    // The segments include the audio, so subtract its nominal bit rate.
    return { ...rung, file: join(folder, "media.m3u8"), kbps: (bytes * 8) / duration / 1000 - 128 };
  });
  return { wall, results };
};

const times = async () => {
  console.log(`${cpus().length} cores, load ${loadavg()[0].toFixed(2)}, ${basename(clip)} of ${duration} s, rounds: ${rounds}`);
  const runs = {
    reelmesh: { what: "reelmesh, upload to ready", run: () => ours("never") },
    veryfast: { what: "ffmpeg veryfast, same rungs", run: () => theirs() },
    kept: { what: "reelmesh, top rung kept", run: () => ours("auto") },
  };
  const rows = [];
  for (let round = 0; round < rounds; round += 1) {
    // Alternate the order of the compared programs, because the speed of the machine varies.
    const names = Object.keys(runs);
    const row = {};
    for (const name of round % 2 ? names.reverse() : names) row[name] = await runs[name].run();
    rows.push(row);
  }
  const all = (from) => rows.map((row) => from(row).toFixed(2)).join(" ");
  for (const [name, { what }] of Object.entries(runs)) {
    console.log(`  ${what.padEnd(44)} ${median(rows.map((row) => row[name].wall)).toFixed(1)} s`);
  }
  const ratio = (what, ours, ffmpeg, aim) => {
    const of = (row) => row[ours].wall / row[ffmpeg].wall;
    const spread = rounds > 1 ? `, rounds: ${all(of)}` : "";
    console.log(`  ${what.padEnd(44)} ${median(rows.map(of)).toFixed(2)}   (aim: ${aim} or less${spread})`);
  };
  const [{ reelmesh, veryfast, kept }] = rows;
  ratio("all encoded, of veryfast", "reelmesh", "veryfast", 0.4);
  if (kept.kept) ratio("top rung kept, of veryfast", "kept", "veryfast", 0.35);
  else console.log(`  the top rung is not kept: ${kept.because ?? "no reason given"}`);
  return { reelmesh: reelmesh.results, veryfast: veryfast.results };
};

const quality = (results) => {
  for (const [number, rung] of RUNGS.entries()) {
    const parts = Object.entries(results).map(([name, found]) => {
      const { kbps, file } = found[number];
      return `${name} ${kbps.toFixed(0)} kbit/s SSIM ${ssim(file, rung.size).toFixed(5)}`;
    });
    console.log(`  ${rung.name.padEnd(6)} ${parts.join("   ")}`);
  }
};

const list = join(work, "results.json");
if (only === "--quality") {
  quality(JSON.parse(readFileSync(list, "utf8")));
} else {
  const results = await times();
  if (only) writeFileSync(list, JSON.stringify(results));
  else quality(results);
}
