// Watches a film while its upload is under way, in a browser, up to the end.
//
//   node tests/system/long/playback/early-playback.mjs PROGRAM [--seconds 60] [--upload 25] [--by command,page,whole,stalled]
//
// The film is sent slowly enough to take as many seconds as `upload` says: by the command, and from a page. That of the
// command lacks some frames, as those of phones do. `whole` is a video without random access, which plays while it renders.
//
// @setup test
// @short --seconds 30 --upload 15
// @alone
// @seconds 110
// @covers node/api/src/playback/early_playback.rs node/api/src/playback/preview_uploading.rs
// @covers node/api/src/playback/preview_rendering.rs node/render/src/preview node/src/app/preview.rs
// @covers node/publish/src/growing_playlists.rs web/src/playback/streaming

import assert from "node:assert/strict";
import { once } from "node:events";
import { statSync } from "node:fs";
import { join } from "node:path";
import { openBrowser } from "../../../../web/e2e/support/browser.mjs";
import { complaintsOf, limitUpload, screenshot } from "../../../../web/e2e/support/page.mjs";
import { fetchJson } from "../../../support/api.mjs";
import { readArguments } from "../../../support/arguments.mjs";
import { TestNode } from "../../../support/node.mjs";
import { run, start } from "../../../support/process.mjs";
import { pause, until } from "../../../support/wait.mjs";

const usage = "early-playback.mjs PROGRAM [--seconds N] [--upload N] [--by command,page,whole,stalled]";
const [given, program] = readArguments(usage, { seconds: 60, upload: 25, by: "command,page,whole,stalled" });

const settings = '[limits]\ndisk_reserve = "64MiB"\n';
const node = await TestNode.create(program, "early", { settings });
await node.start();
await node.encoders();
const browser = await openBrowser();

/** The index is at the end of the file, as cameras write it. */
const record = async (name, hertz, filter = "null", gop = 50) => {
  const film = join(node.folder, name);
  const picture = `testsrc2=s=1280x720:r=25:d=${given.seconds},noise=alls=40:allf=t`;
  const sound = ["-f", "lavfi", "-i", `sine=f=${hertz}:d=${given.seconds}`, "-c:a", "aac"];
  const coded = ["-c:v", "libx264", "-preset", "ultrafast", "-b:v", "20M", "-g", String(gop), "-pix_fmt", "yuv420p"];
  const frames = ["-vf", filter, "-fps_mode", "vfr"];
  await run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", picture, ...sound, ...frames, ...coded, film]);
  return film;
};
const api = (path) => fetchJson(`${node.url}/api/v1/${path}`);
const video = async (name) => (await api("videos")).items.find(({ filename }) => filename === name);

/** Lets the command run for moments only: it would send the film in less than a second. */
const byCommand = async (film, name) => {
  const began = Date.now();
  const client = start(program, ["upload", "--json", "--server", node.url, film], { stdio: ["ignore", "ignore", "inherit"] });
  const sent = once(client, "exit");
  while (client.exitCode === null) {
    const { status, progress_permille } = (await video(name)) ?? { status: "none" };
    const isAhead = status === "uploading" && progress_permille * given.upload > Date.now() - began;
    if (!isAhead) client.kill("SIGCONT");
    await pause(5);
    if (status === "uploading") client.kill("SIGSTOP");
    await pause(isAhead ? 100 : 5);
  }
  assert.equal((await sent)[0], 0);
};

const byPage = async (film) => {
  const page = await browser.newPage();
  await page.goto(`${node.url}/upload`);
  await page.getByTestId("file-picker").waitFor({ state: "attached" });
  const limit = await limitUpload(page);
  await limit(statSync(film).size / given.upload);
  await page.getByTestId("file-picker").setInputFiles(film);
  await page.locator(".upload-row[data-phase=done]").waitFor({ timeout: 120_000 });
  await page.close();
};

const watch = async (by, upload, hertz, filter) => {
  const name = `${by}.mov`;
  const film = await record(name, hertz, filter);
  const began = Date.now();
  const say = (text) => console.log(`early-test: by ${by}: ${text} after ${((Date.now() - began) / 1000).toFixed(1)} s`);
  const sent = upload(film, name);
  const isPlayable = async () => {
    const found = await video(name);
    return found?.hls_url ? found : null;
  };
  const early = await until("it plays", isPlayable, 60);
  say(`plays with ${early.progress_permille / 10} % of ${statSync(film).size >> 20} MiB`);
  assert.equal(early.status, "uploading");
  assert.equal(early.duration_frames, given.seconds * 25);

  const page = await browser.newPage();
  const complaints = complaintsOf(page);
  await page.goto(`${node.url}/videos/${early.id}`);
  await page.mouse.move(5, 5);
  await page.mouse.move(9, 9);
  await page.locator("video").waitFor();
  await page.keyboard.press("Space");
  const place = () => page.evaluate(() => document.querySelector("video")?.currentTime ?? 0);
  await until("the picture moves", async () => (await place()) > 1, 20);
  say("is watched");
  await screenshot(page, `early-${by}`);
  await sent;
  const atEnd = await place();
  say(`is uploaded, and watched up to ${atEnd.toFixed(1)} s,`);
  const ready = await until("it is ready", async () => {
    const found = await video(name);
    return found.status === "ready" && found;
  }, 300);
  say("is ready");
  assert.notEqual(ready.hls_url, early.hls_url);
  const { items } = await api(`jobs?video=${early.id}&limit=200`);
  const logs = await Promise.all(
    items.map(async ({ id }) => (await fetch(`${node.url}/api/v1/jobs/${id}/log`)).text()),
  );
  const taken = logs.filter((log) => log.includes("was already rendered during the upload")).length;
  console.log(`early-test: by ${by}: ${taken} of ${items.length} jobs were done early`);
  assert.ok(taken > 0);
  await until("it plays on", async () => (await place()) > atEnd + 3, 30);
  // A player that still has the old address is led on.
  const old = await fetch(`${node.url}${early.hls_url}`);
  assert.equal(old.status, 200);
  assert.ok(old.url.includes(ready.generation), old.url);
  // So are thumbnails that were rendered later.
  const sprites = new URL(early.sprites_url, node.url);
  const { sheets } = await fetchJson(sprites);
  for (const { url } of sheets) assert.equal((await fetch(new URL(url, sprites))).status, 200, url);
  assert.deepEqual(complaints, []);
  await page.close();
};

/** A video with a single keyframe is rendered as a whole, and plays meanwhile from growing playlists. */
const whole = async () => {
  const file = await record("whole.ts", 300, "null", given.seconds * 25);
  const began = Date.now();
  const sent = run(program, ["upload", "--server", node.url, file]);
  const early = await until("it plays", async () => {
    const found = await video("whole.ts");
    return found?.hls_url ? found : null;
  }, 120);
  const seconds = ((Date.now() - began) / 1000).toFixed(1);
  console.log(`early-test: a video with one keyframe plays after ${seconds} s, ${early.progress_permille / 10} % rendered`);
  assert.deepEqual([early.status, early.seekable], ["rendering", false]);
  const page = await browser.newPage();
  await page.goto(`${node.url}/videos/${early.id}`);
  await page.mouse.move(5, 5);
  await page.mouse.move(9, 9);
  await page.locator("video").waitFor();
  await page.keyboard.press("Space");
  const place = () => page.evaluate(() => document.querySelector("video")?.currentTime ?? 0);
  await until("the picture moves", async () => (await place()) > 1, 20);
  assert.equal((await video("whole.ts")).status, "rendering");
  await until("it is ready", async () => (await video("whole.ts")).status === "ready", 300);
  const before = await place();
  await until("it plays on", async () => (await place()) > before + 2, 20);
  await sent;
  await page.close();
};

/** Play is pressed while the preview has no data, and must still apply when the rendered video replaces it. */
const stalled = async () => {
  const name = "stalled.mov";
  const page = await browser.newPage();
  const sent = byCommand(await record(name, 740), name);
  const early = await until("it has a preview", async () => {
    const found = await video(name);
    return found?.hls_url ? found : null;
  }, 60);

  const preview = new URL(".", new URL(early.hls_url, node.url)).href;
  const isSegment = (url) => url.startsWith(preview) && /\.(mp4|m4s)/.test(url);
  await page.route((url) => isSegment(url.href), () => {});
  const requested = page.waitForRequest((request) => isSegment(request.url()));
  await page.goto(`${node.url}/videos/${early.id}`);
  await page.locator("video").waitFor();
  await page.keyboard.press("Space");
  await requested;

  await sent;
  await until("it plays", () => page.evaluate(() => document.querySelector("video").currentTime > 1), 90);
  await page.close();
};

const ways = {
  command: () => watch("command", byCommand, 540, "select=mod(n+1\\,9)"),
  page: () => watch("page", byPage, 640),
  whole,
  stalled,
};
for (const by of given.by.split(",")) await ways[by]();
await browser.close();
await node.stop();
await node.remove();
