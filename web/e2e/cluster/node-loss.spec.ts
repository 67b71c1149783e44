// Kills the node at whose address the page is open, while a video plays there. Library, events, changes and playback
// continue at another node, and return when the node is back.
//
//     node web/e2e/node-loss.mjs PROGRAM
//
// It starts three nodes of its own, and needs ffmpeg for the video.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fetchJson } from "../../scripts/common/api.mjs";
import { makeFilm } from "../../scripts/common/files.mjs";
import { TestCluster } from "../../scripts/common/node.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { limitDownload, playable, screenshot } from "./page.mjs";

const [program = "target/debug/reelmesh"] = process.argv.slice(2);
const SECONDS = 40;

const cluster = await TestCluster.start(program, ["north-1", "north-2", "south-1"]);
const [home, next] = cluster.nodes;
const file = await makeFilm(join(cluster.folder, "reel.mp4"), `testsrc2=s=480x270:r=25:d=${SECONDS}`, 50);
await cluster.run("upload", file, "--to", next.url);
const videos = `${next.url}/api/v1/videos`;
const [{ id }] = (await fetchJson(videos)).items;
const video = () => fetchJson(`${videos}/${id}`);
await until("the video is ready", async () => (await video()).status === "ready", 300);

const browser = await openBrowser();
const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
const page = await context.newPage();
/** Successful requests to other nodes than that of the page. */
let elsewhere = [];
page.on("response", (response) => {
  const isElsewhere = response.ok() && !response.url().startsWith(home.url);
  if (isElsewhere) elsewhere.push(`${response.request().method()} ${response.url()}`);
});
const asked = (pattern) => elsewhere.some((request) => pattern.test(request));
try {
  await loseNode();
  await comeBack();
  console.log("node-loss: passed");
} catch (error) {
  await screenshot(page, "node-loss");
  console.error(elsewhere.slice(-20).join("\n"));
  throw error;
} finally {
  await browser.close();
}
process.exit(0);

async function loseNode() {
  // All scripts are cached before the node dies, also those of pages that were not opened yet.
  const cached = page.waitForResponse(/\/assets\/hls-/);
  await page.goto(home.url);
  await page.locator("a.card").first().waitFor();
  await cached;
  await page.waitForLoadState("networkidle").catch(() => undefined);

  // Slow enough that most of the video is still to be loaded.
  const limit = await limitDownload(page);
  await limit(100_000);
  await page.locator("a.card").first().click();
  await page.waitForURL(`**/videos/${id}`);
  await playable(page);
  await page.getByRole("button", { name: "Play" }).first().click();
  const position = () => page.$eval("video", (video) => video.currentTime);
  await until("it plays", async () => (await position()) > 1);
  const loaded = await page.$eval("video", ({ buffered }) => buffered.end(buffered.length - 1));
  assert.ok(loaded < SECONDS - 5, `${loaded} s are loaded`);
  assert.deepEqual(elsewhere, []);
  await home.kill();
  const killed = Date.now();
  await limit(-1);

  await page.getByText("Using north-2").waitFor({ timeout: 10_000 });
  console.log(`node-loss: the page uses another node after ${Date.now() - killed} ms`);
  await page.$eval("video", (video) => {
    video.playbackRate = 4;
  });
  await until("it plays to the end", () => page.$eval("video", ({ ended }) => ended), 60);
  assert.ok(asked(/GET .*\.m4s$/), "the rest of the video comes from another node");

  await page.getByRole("button", { name: "More actions" }).click();
  await page.getByRole("menuitem", { name: "Rename" }).click();
  await page.keyboard.press("Control+A");
  await page.keyboard.type("Renamed here.mp4");
  await page.keyboard.press("Enter");
  await until("the new name is saved", async () => (await video()).filename === "Renamed here.mp4");
  await until("another node answers the change", () => asked(/PATCH /));

  // Someone else renames it, and the page hears of it.
  await fetch(`${videos}/${id}`, {
    method: "PATCH",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ filename: "Renamed there.mp4" }),
  });
  await page.getByRole("heading", { level: 1, name: "Renamed there.mp4" }).waitFor();

  await page.getByRole("link", { name: "Library", exact: true }).click();
  await page.locator("a.card", { hasText: "Renamed there.mp4" }).waitFor();
  await until("its poster is there", () => page.$eval("img.poster", (image) => image.naturalWidth > 0));
  // These pages were never opened before.
  for (const name of ["Jobs", "Nodes"]) {
    await page.getByRole("link", { name, exact: true }).click();
    await page.getByRole("heading", { name, exact: true }).first().waitFor();
  }
}

async function comeBack() {
  await home.start();
  await page.getByText("Using north-2").waitFor({ state: "detached", timeout: 30_000 });
  elsewhere = [];
  await page.getByRole("link", { name: "Library", exact: true }).click();
  await page.locator("a.card").first().waitFor();
  assert.deepEqual(elsewhere, []);
}
