// Plays and seeks with unmodified hls.js while on-demand renders take longer than its timeout of 10 s.
//
// @setup test browsers
// @alone
// @seconds 60
// @covers node/api/src/playback/on_demand node/api/src/playback/hold_time.rs crates/catalog/src/render/on_demand

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { openBrowser } from "../../../../web/e2e/support/browser.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../../../../web/e2e/support/numbered.mjs";
import { occupySlots, PATIENT } from "../../../support/farm/busy.mjs";
import { FarmCluster } from "../../../support/farm/cluster.mjs";
import { processes, signalAll } from "../../../support/farm/workers.mjs";
import { atExit } from "../../../support/process.mjs";
import { until } from "../../../support/wait.mjs";

const [RATE, SECONDS, SEEK_S] = [25, 160, 150];
const RENDER_DELAY_MS = 15_000;

const settings = `[limits]
disk_reserve = "16MiB"
[render]
ladder = [{ height = 180, video_kbps = 300 }, { height = 108, video_kbps = 150 }]
hardware = "never"
lazy = "never"
${PATIENT}`;
const cluster = await FarmCluster.create(process.argv[2], ["edge", "renderer"], settings);
const [edge, renderer] = cluster.nodes;
edge.section = "slots = 0";
renderer.section = 'slots = 1\nrole = "learner"';
await cluster.form();
await renderer.encoders();
const freeSlots = await occupySlots(cluster, renderer);

const children = () => processes().filter(({ parent }) => parent === renderer.child.pid);
const occupying = children().filter(({ isStopped }) => isStopped);
/** The fork server and the workers of on-demand renders. */
const workers = () => children().filter(({ pid }) => !occupying.some((it) => it.pid === pid));
atExit(() => signalAll(workers(), "SIGCONT"));

const file = join(cluster.folder, "numbered.mp4");
await makeNumbered(file, `${RATE}/1`, SECONDS * RATE, { keys: 2 * RATE, bframes: 0, seconds: SECONDS });
const id = await cluster.send(file);
const show = () => cluster.api(`videos/${id}`);
await until("the video is seekable", async () => (await show()).seekable, 120);
const playlist = new URL((await show()).hls_url, edge.url).href;

// The player has another origin than the node, as on a customer's website.
const server = createServer((_request, response) => {
  response.setHeader("content-type", "text/html");
  response.end("<!doctype html><video muted></video>");
}).listen(0, "127.0.0.1");
await once(server, "listening");
const browser = await openBrowser();
const page = await browser.newPage();
await page.goto(`http://127.0.0.1:${server.address().port}/`);
await page.addScriptTag({ content: readFileSync("web/node_modules/hls.js/dist/hls.js", "utf8") });
const video = page.locator("video");

/** The position of the video, and the number of 503 responses. Fails if hls.js has given up. */
async function read() {
  const { at, errors } = await video.evaluate((it) => ({ at: it.currentTime, errors: window.errors }));
  assert.ok(!errors.some(({ fatal }) => fatal), JSON.stringify(errors));
  return { at, refusals: errors.filter(({ status }) => status === 503).length };
}

/** Runs `action` in the page, and keeps all renders suspended for longer than hls.js waits for a response. */
async function whileSuspended(action, argument) {
  signalAll(workers(), "SIGSTOP");
  const timer = setInterval(() => signalAll(workers(), "SIGSTOP"), 20);
  await video.evaluate(action, argument);
  const [{ refusals }, end] = [await read(), Date.now() + RENDER_DELAY_MS];
  const isOver = async () => (await read()).refusals > refusals && Date.now() > end;
  await until("the node responds before hls.js times out", isOver, 45);
  assert.ok(await video.evaluate((it) => it.readyState < it.HAVE_FUTURE_DATA), "the player is still waiting");
  clearInterval(timer);
  signalAll(workers(), "SIGCONT");
}

async function playsPast(second) {
  await video.evaluate((it) => void it.play());
  await until(`the video plays past ${second} s`, async () => (await read()).at > second, 120);
  await video.evaluate((it) => it.pause());
}

await whileSuspended((element, url) => {
  const hls = new window.Hls();
  window.errors = [];
  hls.on(window.Hls.Events.ERROR, (_event, { details, fatal, response }) => {
    window.errors.push({ details, fatal, status: response?.code });
  });
  hls.loadSource(url);
  hls.attachMedia(element);
}, playlist);
await playsPast(1);

await whileSuspended((element, second) => {
  element.currentTime = second;
}, SEEK_S + 0.01);
const isShown = async () => (await read()) && (await page.evaluate(paintedNumber, SHAPE)) === SEEK_S * RATE;
await until("the frame at the new position is shown", isShown, 120);
await playsPast(SEEK_S + 3);
assert.equal((await show()).status, "rendering");

await browser.close();
await freeSlots();
await cluster.remove();
process.exit(0);
