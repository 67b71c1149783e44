// Half-float RGBA EXR frames made from real footage with added render noise. They are cached in target/sequences.

import { existsSync, linkSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { run } from "../../tests/support/process.mjs";
import { framePath } from "../../tests/support/sequences/frames.mjs";

const OIIOTOOL = process.env.OIIOTOOL || "target/oiio/bin/oiiotool";
export const CACHE = resolve("target/sequences");
export const SHOT = "sh010";
export const FIRST = 1001;
export const FPS = 24;
export const SIZES = { "2k": [2048, 1080], "4k": [4096, 2160] };
export const COMPRESSIONS = ["zip", "piz", "dwaa"];
/** For each view, a colour space for which it is the default, and its name in OpenColorIO. */
export const VIEWS = {
  aces2: { space: "ACEScg", ocio: "ACES 2.0 - SDR 100 nits (Rec.709)" },
  srgb: { space: "Linear Rec.709 (sRGB)", ocio: "Un-tone-mapped" },
};
/** A square in the top left corner, which is black in all frames but the marked one. */
const MARK = "128x128+0+0";
/** Longer shots play these frames forwards and backwards. */
const DISTINCT = 6;
/** A rendered scene with grass, foliage and a moving character. */
const START_SECONDS = 26.5;

/** Calls `make` with an empty folder, unless the cache already has `name`. Returns the cached folder. */
async function cached(name, make) {
  const folder = join(CACHE, name);
  if (existsSync(folder)) return folder;
  console.log(`Generating the frames ${name}`);
  const partial = `${folder}.part`;
  rmSync(partial, { recursive: true, force: true });
  mkdirSync(partial, { recursive: true });
  await make(partial);
  renameSync(partial, folder);
  return folder;
}

const forEachFrame = (words) => run(OIIOTOOL, ["--parallel-frames", "--frames", `1-${DISTINCT}`, ...words]);

/** The files of `DISTINCT` consecutive frames from `clip`. */
export async function sourceFrames(clip, { size, compression, view }) {
  let folder = await cached(`${size}-${view}-zip`, async (output) => {
    const scale = ["-frames:v", `${DISTINCT}`, "-vf", `scale=${SIZES[size].join(":")}:flags=lanczos`];
    await run("ffmpeg", ["-v", "error", "-ss", `${START_SECONDS}`, "-i", clip, ...scale, join(output, "%04d.ppm")]);
    await forEachFrame([
      join(output, "#.ppm"),
      ...["--colorconvert", "sRGB Encoded Rec.709 (sRGB)", VIEWS[view].space, "--mulc", "2"],
      "--noise:type=gaussian:stddev=0.01:seed={FRAME_NUMBER}",
      ...["--fill:color=0,0,0", MARK, "--ch", "R,G,B,A=1"],
      ...["-d", "half", "--compression", "zip", "-o", join(output, "#.exr")],
    ]);
  });
  const input = join(folder, "#.exr");
  const convert = (output) => forEachFrame([input, "--compression", compression, "-o", join(output, "#.exr")]);
  folder = await cached(`${size}-${view}-${compression}`, convert);
  return Array.from({ length: DISTINCT }, (_, index) => join(folder, `${String(index + 1).padStart(4, "0")}.exr`));
}

/** The file of a frame like those of `sourceFrames`, but with a white corner. */
export async function markedFrame(clip, source) {
  const [plain] = await sourceFrames(clip, source);
  const mark = (output) => run(OIIOTOOL, [plain, "--fill:color=4,4,4,1", MARK, "-o", join(output, "marked.exr")]);
  return join(await cached(`${source.size}-${source.view}-${source.compression}-marked`, mark), "marked.exr");
}

/** Fills `folder` with a shot of `count` frames from `files`. `place` links or copies a file. */
export function makeShot(folder, files, count, place = linkSync) {
  mkdirSync(folder, { recursive: true });
  const cycle = [...files, ...files.slice(1, -1).reverse()];
  for (let index = 0; index < count; index += 1)
    place(cycle[index % cycle.length], framePath(folder, SHOT, FIRST + index));
}
