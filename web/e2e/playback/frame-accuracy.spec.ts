// The number painted into a picture is the number that the page shows: step by step, forwards and backwards, and after
// jumps, at several frame rates, against the real program. And while it plays from one rendition into another, where the
// highest is a copy of the source.
//
//     BASE_URL=http://127.0.0.1:8080 node e2e/frames.mjs [RATE...]

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { fetchJson, uploadRequest } from "../../scripts/common/api.mjs";
import { temporaryFolder } from "../../scripts/common/process.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "./numbered.mjs";
import { playable, shownFrame } from "./page.mjs";

const BASE_URL = (process.env.BASE_URL ?? "http://127.0.0.1:8080").replace(/\/$/, "");
const RATES = process.argv.length > 2 ? process.argv.slice(2) : ["24000/1001", "25/1", "60000/1001"];
const FRAMES = 200;
/** Pictures of the video whose highest rendition is a copy. */
const COPIED = 400;
const folder = temporaryFolder("frames");
const browser = await openBrowser();
let failed = 0;
let pictures = 0;
try {
  const uploads = [];
  for (const rate of RATES) {
    const file = join(folder, `numbered-${rate.replace("/", "-")}.mp4`);
    await makeNumbered(file, rate, FRAMES);
    uploads.push([rate, await upload(file)]);
  }
  const file = join(folder, "kept.mp4");
  await makeNumbered(file, "25/1", COPIED, { times: 2, keys: 45 });
  const copied = await upload(file);
  for (const [rate, id] of uploads) {
    try {
      await until(`${rate} is ready`, async () => (await video(id)).status === "ready", 120);
      await walk(rate, id);
    } catch (error) {
      failed += 1;
      console.error(`e2e: frames at ${rate}:`, error);
    }
  }
  try {
    await until("the copied one is ready", async () => (await video(copied)).status === "ready", 120);
    await switchWhilePlaying(copied);
  } catch (error) {
    failed += 1;
    console.error("e2e: from a copied rendition to an encoded one:", error);
  }
} finally {
  await browser.close();
}
console.log(
  `e2e: ${pictures} pictures at ${RATES.length} rates carry the number that is shown, ${failed} rates failed`,
);
process.exit(failed === 0 ? 0 : 1);

async function video(id) {
  const shown = await fetchJson(`${BASE_URL}/api/v1/videos/${id}`);
  assert.notEqual(shown.status, "failed", JSON.stringify(shown.error));
  return shown;
}

/** One request of tus, with the whole file. */
async function upload(file) {
  const body = readFileSync(file);
  const answer = await fetch(`${BASE_URL}/api/v1/uploads`, uploadRequest(basename(file), body.length, body));
  const id = answer.headers.get("reelmesh-video-id");
  assert.ok(id, `the upload is complete: ${answer.status} ${await answer.text()}`);
  return id;
}

async function walk(rate, id) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(`${BASE_URL}/videos/${id}`);
  await playable(page);
  const second = Math.round(Number(rate.split("/")[0]) / Number(rate.split("/")[1]));
  /** Presses a key, and holds what is shown and what is painted against where it must be. */
  const expect = async (key, frame) => {
    await page.keyboard.press(key);
    let seen = [];
    const what = () => `frame ${frame} after ${key} at ${rate}; shown and painted: ${seen}`;
    const isThere = async () => {
      seen = [await shownFrame(page), await page.evaluate(paintedNumber, SHAPE)];
      return seen[0] === frame && seen[1] === frame;
    };
    await until(what, isThere, 10, 15);
    pictures += 1;
  };
  await expect("Home", 0);
  for (let frame = 1; frame <= 30; frame += 1) await expect("ArrowRight", frame);
  for (let frame = 29; frame >= 12; frame -= 1) await expect("ArrowLeft", frame);
  await expect("Shift+ArrowRight", 12 + second);
  await expect("Shift+ArrowLeft", 12);
  for (const tenth of [5, 9, 3]) await expect(String(tenth), (FRAMES * tenth) / 10);
  await expect("End", FRAMES - 1);
  for (let frame = FRAMES - 2; frame >= FRAMES - 12; frame -= 1) await expect(",", frame);
  // Where it was rendered in pieces and segments.
  await expect("Home", 0);
  await page.close();
}

/** Every picture that comes on screen is the one of its time, also right behind a change of rendition. */
async function switchWhilePlaying(id) {
  const { renditions, encoded_because } = await video(id);
  assert.ok(renditions[0].copy && !renditions[1].copy, `the highest is a copy: ${encoded_because}`);
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  await page.goto(`${BASE_URL}/videos/${id}`);
  await playable(page);
  await page.evaluate(`globalThis.painted = ${paintedNumber}`);
  await page.evaluate((shape) => {
    const { painted } = globalThis;
    const media = document.querySelector("video");
    globalThis.seen = { right: 0, wrong: [], sizes: new Set() };
    const look = (_, { mediaTime, width }) => {
      // What is drawn is what is on screen now. If this call comes late, that is a later picture, but never one
      // that is still to come.
      const [number, wanted] = [painted(shape), Math.round(mediaTime * 25)];
      const latest = Math.max(wanted + 1, Math.floor(media.currentTime * 25));
      seen.sizes.add(width);
      if (number >= wanted && number <= latest) seen.right += 1;
      else seen.wrong.push([number, wanted, width]);
      media.requestVideoFrameCallback(look);
    };
    media.requestVideoFrameCallback(look);
  }, SHAPE);
  await page.evaluate(() => document.querySelector("video").play());
  const at = () => page.evaluate(() => document.querySelector("video").currentTime);
  for (const [second, name] of [
    [1, renditions[0].name],
    [4, renditions[1].name],
    [8, renditions[0].name],
    [12, renditions[1].name],
  ]) {
    await until(`it plays up to ${second} s`, async () => (await at()) >= second, 30);
    await page.getByRole("button", { name: /^Quality/ }).click();
    await page.getByRole("menuitemradio", { name, exact: true }).click();
    await page.evaluate(() => document.querySelector("video").play());
  }
  await until("it plays to its end", async () => (await at()) >= COPIED / 25 - 0.1, 30);
  const { right, wrong, sizes } = await page.evaluate(() => ({ ...seen, sizes: [...seen.sizes] }));
  assert.deepEqual(wrong, [], "pictures that are not those of their time");
  assert.ok(right > COPIED / 4, `only ${right} pictures were looked at`);
  assert.ok(sizes.length === 2, `both renditions came on screen: ${sizes}`);
  pictures += right;
  await page.close();
}
