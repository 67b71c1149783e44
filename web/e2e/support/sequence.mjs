// Makes and uploads the frames of an image sequence.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../tests/support/process.mjs";

export const PATTERN = "sh010.####.png";

/** Makes the frames 1000 to 1011, which all differ. Returns a function that gives the paths of frame numbers. */
export async function makeFrames(parent) {
  const folder = join(parent, "sh010");
  mkdirSync(folder, { recursive: true });
  const options = "-v error -y -f lavfi -i testsrc2=s=320x180:r=24 -frames:v 12 -start_number 1000".split(
    " ",
  );
  await run("ffmpeg", [...options, join(folder, "sh010.%04d.png")]);
  return (...numbers) => numbers.map((number) => join(folder, `sh010.${number}.png`));
}

/** Uploads frames on the upload page, and returns the id of their sequence. */
export async function uploadFrames(page, paths) {
  await page.goto("/upload");
  await page.getByTestId("file-picker").setInputFiles(paths);
  return page.locator(".upload-row[data-phase=done]").getAttribute("data-video");
}
