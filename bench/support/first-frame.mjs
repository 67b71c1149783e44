// Measures the time from the end of an upload to the first frame in a browser, and its parts.
//
//   node bench/support/first-frame.mjs PROGRAM CLIP [ROUNDS]
//
// The video's page is already open during the upload, as for a user who waits for the video.

import assert from "node:assert/strict";
import { once } from "node:events";
import { cpus, loadavg } from "node:os";
import { basename } from "node:path";
import { createInterface } from "node:readline";
import { openBrowser } from "../../web/e2e/support/browser.mjs";
import { fetchJson } from "../../tests/support/api.mjs";
import { readArguments } from "../../tests/support/arguments.mjs";
import { TestNode } from "../../tests/support/node.mjs";
import { start } from "../../tests/support/process.mjs";
import { median } from "../../tests/support/statistics.mjs";
import { pause, until } from "../../tests/support/wait.mjs";

const [, program, clip, rounds = "3"] = readArguments("first-frame.mjs PROGRAM CLIP [ROUNDS]");
const GOAL_S = 1.5;
/** Time for the page to load, and for the node to start its idle workers. */
const SETTLE_MS = 4000;

/** Records in the page when the first frame is shown. */
function watch() {
  const look = () => {
    const element = document.querySelector("video");
    if (!element || element.dataset.watched) return;
    element.dataset.watched = "yes";
    element.requestVideoFrameCallback(() => (window.firstPicture ??= Date.now()));
  };
  document.addEventListener("DOMContentLoaded", () => {
    look();
    new MutationObserver(look).observe(document.body, { childList: true, subtree: true });
  });
}

/**
 * Uploads the clip. Reports the video's id as soon as it is known, and the time when the upload is
 * acknowledged.
 */
function upload(base) {
  const child = start(program, ["upload", "--json", "--server", base, clip], { stdio: ["ignore", "pipe", "inherit"] });
  const told = {};
  const wait = (event) => new Promise((done) => (told[event] = done));
  const [opened, uploaded] = [wait("opened"), wait("uploaded")];
  createInterface({ input: child.stdout }).on("line", (line) => {
    const said = JSON.parse(line);
    told[said.event]?.({ ...said, at: Date.now() });
  });
  return { child, opened, uploaded, ended: once(child, "exit") };
}

async function round(base, browser) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const page = await context.newPage();
  await page.addInitScript(watch);
  const sending = upload(base);
  const { video: id } = await sending.opened;
  // Over loopback the upload would end before the page has loaded.
  sending.child.kill("SIGSTOP");
  await page.goto(`${base}/videos/${id}`, { waitUntil: "domcontentloaded" });
  // The player loads on the first mouse movement.
  await page.getByRole("heading", { level: 1 }).waitFor();
  await page.mouse.move(200, 200, { steps: 5 });
  await pause(SETTLE_MS);
  sending.child.kill("SIGCONT");
  const { at: end } = await sending.uploaded;
  const marks = {};
  const note = (name) => (marks[name] ??= Date.now() - end);
  // Seldom, since this takes processor time from the render.
  const isPlayable = async () => {
    const video = await fetchJson(`${base}/api/v1/videos/${id}`);
    assert.notEqual(video.status, "failed", JSON.stringify(video.error));
    if (video.status === "rendering" || video.status === "ready") note("probed");
    return video.hls_url;
  };
  await until("there is something to play", isPlayable, 60, 50);
  note("playable");
  const first = await until("a picture is shown", () => page.evaluate(() => window.firstPicture), 60, 200);
  await sending.ended;
  await context.close();
  // Start the next round on an idle machine: the worker of a deleted job ends shortly.
  await fetch(`${base}/api/v1/videos/${id}`, { method: "DELETE" });
  await pause(3000);
  return { probed: marks.probed, playable: marks.playable, first: first - end };
}

const node = await TestNode.create(program, "bench");
await node.start();
await node.encoders();
const browser = await openBrowser();
const results = [];
for (let count = 0; count < Number(rounds); count += 1) {
  results.push(await round(node.url, browser));
  const { probed, playable, first } = results.at(-1);
  console.log(`  probed after ${probed} ms, playlist available after ${playable} ms, first picture after ${first} ms`);
}
const seconds = median(results.map(({ first }) => first)) / 1000;
console.log(
  `${basename(clip)}: first picture in a browser ${seconds.toFixed(2)} s after the end of the upload (goal: ${GOAL_S} s); ` +
    `${cpus().length} processors, load ${loadavg()[0].toFixed(1)}`,
);
process.exit(0);
