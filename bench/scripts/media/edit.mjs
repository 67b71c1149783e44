// Compares edit proxies, subclips, posters and sprite sheets with the ffmpeg command for the same job on the
// same file: wall time, CPU time, memory, size, and SSIM against the original.
//
//   node bench/scripts/media/edit.mjs PROGRAM CLIP [LONG_GOP_CLIP] [--only proxies,subclips,stills]
//     [--sources h264,prores,hevc] [--presets NAME,NAME] [--rounds 3] [--no-quality]
//
// PROGRAM is target/release/reelmesh. The stills also need target/release/examples/worker_bench next to it.
// `--sources` and `--presets` select the edit proxies. The sources are those of `render.mjs`, so two of them are 4K.
//
// @setup bench footage
// @build bench
// @args target/footage/clip-60s-1080p30.mp4 target/footage/long-gop-60s-1080p30.mp4

import { readFileSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";
import { basename, dirname, join } from "node:path";
import { fetchJson } from "../../../tests/support/api.mjs";
import { readArguments } from "../../../tests/support/arguments.mjs";
import { TestNode } from "../../../tests/support/node.mjs";
import { run } from "../../../tests/support/process.mjs";
import { median } from "../../../tests/support/statistics.mjs";
import { pause } from "../../../tests/support/wait.mjs";
import { SOURCES, sourceFile } from "../../support/render-sources.mjs";

/** For each preset, the ffmpeg options that write the same codec. */
const PRESETS = {
  "prores-proxy": "-c:v prores_ks -profile:v proxy -pix_fmt yuv422p10le",
  "prores-lt": "-c:v prores_ks -profile:v lt -pix_fmt yuv422p10le",
  "dnxhr-lb": "-c:v dnxhd -profile:v dnxhr_lb -pix_fmt yuv422p",
  "h264-intra": "-c:v libx264 -preset ultrafast -crf 20 -g 1 -pix_fmt yuv420p",
};
/** The highest acceptable ratio of an edit proxy's time to ffmpeg's. */
const PROXY_TARGET = 0.9;
const TICKS = 100;

const [options, program, clip, longGop = clip] = readArguments("edit.mjs PROGRAM CLIP [LONG_GOP_CLIP] [OPTIONS]", {
  only: "proxies,subclips,stills",
  sources: "h264,prores,hevc",
  presets: Object.keys(PRESETS).join(),
  rounds: Number(process.env.RUNS ?? 3),
  "no-quality": false,
});
const { only, rounds } = options;
const [sources, presets] = Object.entries({ sources: SOURCES, presets: PRESETS }).map(([option, known]) => {
  const names = options[option].split(",");
  if (names.every((name) => Object.hasOwn(known, name))) return names;
  console.error(`--${option} must be a list of: ${Object.keys(known).join(", ")}`);
  process.exit(2);
});

const stat = (pid) => readFileSync(`/proc/${pid}/stat`, "latin1").split(") ")[1].split(" ");
/** CPU seconds of a process and of its finished children. */
const processor = (pid) => stat(pid).slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) / TICKS;

/** Peak memory in MiB of any child of `pid` during the measurement. */
const watch = (pid) => {
  let most = 0;
  const look = () => {
    for (const other of readdirSync("/proc")) {
      if (!/^\d+$/.test(other)) continue;
      try {
        if (Number(stat(other)[1]) !== pid) continue;
        const high = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${other}/status`, "latin1"));
        most = Math.max(most, Number(high?.[1] ?? 0) / 1024);
      } catch {
        // The process has ended.
      }
    }
  };
  const timer = setInterval(look, 25);
  return () => {
    clearInterval(timer);
    return most;
  };
};

/** Wall time, CPU time and memory of `job`, which runs in children of `pid`. */
const measured = async (pid, job) => {
  const seen = watch(pid);
  const [cpu, start] = [processor(pid), process.hrtime.bigint()];
  const result = await job();
  const wall = Number(process.hrtime.bigint() - start) / 1e9;
  return { ...result, wall, cpu: processor(pid) - cpu, memory: seen() };
};

/** SSIM "All" of `file` against the frames of `source` starting at `first`, paired by frame number. */
const ssim = async (file, source, first = 0) => {
  const filter =
    `[0:v]settb=1/1000,setpts=N,format=yuv420p[a];` +
    `[1:v]select=gte(n\\,${first}),settb=1/1000,setpts=N[s];[s][a]scale2ref=flags=lanczos[s2][b];[s2]format=yuv420p[c];[b][c]ssim=shortest=1`;
  const inputs = ["-hide_banner", "-i", file, "-i", source];
  const { stderr } = await run("ffmpeg", [...inputs, "-filter_complex", filter, "-an", "-f", "null", "-"]);
  return Number(stderr.match(/All:([0-9.]+)/)?.[1]);
};

const ffmpeg = (output, ...args) =>
  measured(process.pid, async () => {
    await run("ffmpeg", ["-v", "error", "-y", ...args, output]);
    return { file: output };
  });

/** For each of `jobs`, which take turns, the median of several runs with all their times. */
const inTurns = async (...jobs) => {
  const all = jobs.map(() => []);
  for (let n = 0; n < rounds; n += 1) for (const [number, job] of jobs.entries()) all[number].push(await job(n));
  return all.map((results) => {
    const walls = results.map(({ wall }) => wall.toFixed(3)).join(", ");
    return { ...median(results, ({ wall }) => wall), walls };
  });
};
const several = async (job) => (await inTurns(job))[0];

const show = async (name, { file, wall, cpu, memory, walls }, source, first) => {
  const size = (statSync(file).size / (1 << 20)).toFixed(1);
  const quality = source && !options["no-quality"] ? `  SSIM ${(await ssim(file, source, first)).toFixed(5)}` : "";
  console.log(
    `  ${name.padEnd(42)} ${wall.toFixed(3).padStart(7)} s wall ${cpu.toFixed(2).padStart(6)} s processor ` +
      `${memory.toFixed(0).padStart(5)} MiB memory ${size.padStart(6)} MiB${quality}${walls ? `  (${walls})` : ""}`,
  );
  return wall;
};
const ratio = (name, ours, theirs, most) =>
  console.log(`  ${name.padEnd(42)} ${(ours / theirs).toFixed(3)} of ffmpeg's wall time${most ? `, at most ${most}` : ""}`);

// Edit proxies don't use the renditions, so a small one saves time after each upload.
const settings = only.includes("subclips") ? "" : "[render]\nladder = [{ height = 360, video_kbps = 800 }]";
const node = await TestNode.create(program, "bench", { settings });
const { url, folder: work } = node;
const json = (path, body) => {
  const headers = { "content-type": "application/json" };
  return fetchJson(`${url}/api/v1${path}`, body && { method: "POST", headers, body: JSON.stringify(body) });
};
/** Measures the time until the file can be downloaded, then downloads it. */
const made = async (name, ask, path) => {
  const result = await measured(node.child.pid, async () => {
    const start = performance.now();
    let thing = await ask();
    while (thing.status !== "ready") {
      if (thing.status === "failed") throw new Error(thing.error.message);
      // Poll often for short jobs, but not so often that polling takes CPU time from a long one.
      await pause(Math.max(2, (performance.now() - start) / 50));
      thing = await json(`/${path}/${thing.id}`);
    }
    return { id: thing.id, resolution: thing.resolution };
  });
  const file = join(work, name);
  const bytes = await (await fetch(`${url}/api/v1/${path}/${result.id}/download`)).arrayBuffer();
  writeFileSync(file, Buffer.from(bytes));
  return { ...result, file };
};
const upload = async (file) => {
  const { stdout } = await run(program, ["upload", "--json", "--wait", "--server", url, file]);
  const { items } = await json("/videos?sort=-created_at");
  if (items[0]?.status !== "ready") throw new Error(`not ready: ${stdout}`);
  return items[0];
};

const proxies = async (video, source) => {
  for (const preset of presets) {
    let size;
    const ours = async () => {
      const ask = () => json(`/videos/${video.id}/proxies`, { preset });
      const result = await made(`${preset}.mov`, ask, "proxies");
      // Otherwise the next round would get the same one.
      await fetch(`${url}/api/v1/proxies/${result.id}`, { method: "DELETE" });
      size = result.resolution;
      return result;
    };
    const other = () => {
      const scale = `-fps_mode passthrough -vf scale=${size.width}:${size.height}:flags=lanczos`;
      const args = `${scale} ${PRESETS[preset]} -c:a pcm_s16le`.split(" ");
      return ffmpeg(join(work, `ffmpeg-${preset}.mov`), "-i", source, ...args);
    };
    const [one, two] = await inTurns(ours, other);
    const wall = await show(`proxy ${preset}, verification included`, one, source);
    ratio(preset, wall, await show(`ffmpeg ${preset}`, two, source), PROXY_TARGET);
  }
};

const subclips = async (video, source, name) => {
  const rate = video.frame_rate.num / video.frame_rate.den;
  // In the middle between two keyframes of both clips of `footage.sh`.
  const [first, last] = [Math.round(19.5 * rate), Math.round(29.5 * rate)];
  const walls = {};
  for (const mode of ["instant", "smart", "encode"]) {
    const result = await several(() => {
      const ask = () => json(`/videos/${video.id}/clips`, { in_frame: first, out_frame: last, mode, render: true });
      return made(`${mode}.mp4`, ask, "clips");
    });
    walls[mode] = await show(`subclip of 10 s, ${mode}, ${name}`, result, source, first);
  }
  const cut = ["-ss", String(first / rate), "-t", String((last - first) / rate), "-i", source];
  const args = ["-c:v", "libx264", "-preset", "veryfast", "-crf", "20", "-c:a", "copy"];
  const theirs = await several(() => ffmpeg(join(work, "cut.mp4"), ...cut, ...args));
  const encoded = await show("ffmpeg, encoded again, veryfast", theirs, source, first);
  ratio("smart", walls.smart, encoded, 0.15);
  ratio("encode", walls.encode, encoded);
  const copied = await several(() => ffmpeg(join(work, "copy.mp4"), ...cut, "-c", "copy"));
  await show("ffmpeg -c copy (not exact)", copied);
};

const worker = (what, file) => async () => {
  const { stdout } = await run(join(dirname(program), "examples", "worker_bench"), [what, file]);
  const told = JSON.parse(stdout.trim().split("\n").at(-1));
  return { wall: (told.wall_ms + told.load_ms) / 1000, cpu: told.processor_ms / 1000 };
};

const stills = async (source, name) => {
  const ours = await several(worker("stills", source));
  // The same six images of the same frame: the keyframe at one tenth of the file.
  const sizes = [320, 640, 1280];
  const filter = `[0:v]split=6${sizes.map((_, n) => `[a${n}][b${n}]`).join("")};` +
    sizes.map((width, n) => `[a${n}]scale=${width}:-2:flags=lanczos[j${n}];[b${n}]scale=${width}:-2:flags=lanczos[w${n}]`).join(";");
  const outputs = sizes.flatMap((width, n) => [
    ...["-map", `[j${n}]`, "-frames:v", "1", "-q:v", "4", join(work, `${width}.jpg`)],
    ...["-map", `[w${n}]`, "-frames:v", "1", "-c:v", "libwebp", "-quality", "78", join(work, `${width}.webp`)],
  ]);
  const skip = ["-v", "error", "-y", "-noaccurate_seek", "-ss", "6", "-skip_frame", "nokey", "-i", source];
  const theirs = await several(() =>
    measured(process.pid, async () => {
      await run("ffmpeg", [...skip, "-filter_complex", filter, ...outputs]);
      return {};
    }),
  );
  const line = (what, { wall, cpu, walls }) =>
    console.log(`  ${what.padEnd(42)} ${wall.toFixed(3).padStart(7)} s wall ${cpu.toFixed(2).padStart(6)} s processor  (${walls})`);
  line(`posters, six files, ${name}`, ours);
  line("ffmpeg, the same six files", theirs);
  ratio("posters", ours.wall, theirs.wall, 0.8);
  // Sprite sheets are made from the smallest rendition during its encoding, so their cost is the difference.
  const [without, within] = [await several(worker("ladder", source)), await several(worker("cells", source))];
  line("a rung of 360p alone", without);
  line("the same with its sprite sheet", within);
  const sheet = await several(() =>
    measured(process.pid, async () => {
      const tiles = "scale=192:108,tile=10x6";
      await run("ffmpeg", ["-v", "error", "-y", "-skip_frame", "nokey", "-i", source, "-vf", tiles, "-frames:v", "1", join(work, "sheet.jpg")]);
      return {};
    }),
  );
  line("ffmpeg, a sheet of key pictures", sheet);
  console.log(`  ${"sprite sheet, processor time".padEnd(42)} ${((within.cpu - without.cpu) / sheet.cpu).toFixed(2)} of ffmpeg's, at most 0.6`);
};

console.log(`${cpus().length} cores, load ${loadavg()[0].toFixed(2)}`);
await node.start();
if (only.includes("proxies")) {
  for (const name of sources) {
    const source = await sourceFile(name, clip);
    const video = await upload(source);
    const seconds = (video.duration_frames * video.frame_rate.den) / video.frame_rate.num;
    console.log(`${SOURCES[name].title}, ${Math.round(seconds)} s`);
    await proxies(video, source);
  }
}
if (only.includes("subclips")) {
  for (const source of new Set([clip, longGop])) await subclips(await upload(source), source, basename(source));
}
if (only.includes("stills")) {
  for (const source of new Set([clip, longGop])) await stills(source, basename(source));
}
process.exit(0);
