// Takes screenshots for the manual and for design reviews, on a node that it starts itself.
//
//     node e2e/screens.mjs FOLDER [NAME...]      every page and state, in both themes and at three sizes
//     node e2e/screens.mjs FOLDER --clip FILE    player.jpg for the README, with FILE as the footage
//
// REELMESH names the binary. WHOLE=1 captures each page at its full length.

import { mkdirSync, truncateSync, writeFileSync } from "node:fs";
import { extname, join } from "node:path";
import { parseArgs } from "node:util";
import { temporaryFolder } from "../../tests/support/process.mjs";
import { pause, until } from "../../tests/support/wait.mjs";
import { openBrowser } from "./support/browser.mjs";
import { Client } from "./support/client.mjs";
import { makeVideo } from "./support/media.mjs";
import { limitUpload, playable } from "./support/page.mjs";
import { NODE_NAME, startSeeded } from "./support/seeds.mjs";
import { button, expectFrame, menuItem, pollVideo, press } from "./support/ui.mjs";

const SIZES = {
  wall: { viewport: { width: 3840, height: 2160 } },
  desktop: { viewport: { width: 1280, height: 800 } },
  mobile: { viewport: { width: 360, height: 780 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 },
};
/** Time for images and animations to finish. */
const SETTLE_MS = 1000;
/** The position shown in player.jpg, as a share of the length. */
const PLAYHEAD = 0.45;

const { values, positionals } = parseArgs({ options: { clip: { type: "string" } }, allowPositionals: true });
const [folder, ...names] = positionals;
if (!folder) {
  console.error("usage: node e2e/screens.mjs FOLDER [NAME... | --clip FILE]");
  process.exit(2);
}
mkdirSync(folder, { recursive: true });

const node = await startSeeded(
  values.clip ? "empty" : "library",
  process.env.SEEDS ?? temporaryFolder("seeds"),
);
const api = new Client(node.url);
const browser = await openBrowser();
await (values.clip ? capturePlayer(values.clip) : capturePages());
await browser.close();
await node.remove();

/** The player with a few comments and subclips. Their positions are shares of the clip's length. */
async function capturePlayer(clip) {
  const id = await api.upload(clip, `Trailer_v03${extname(clip)}`);
  const { duration_frames: frames } = await api.waitForVideo(id);
  const at = (share) => Math.round(frames * share);
  const range = (from, to) => ({ in_frame: at(from), out_frame: at(to) });
  const comment = (fields) => api.post(`/videos/${id}/markers`, fields);

  await api.post(`/videos/${id}/clips`, { name: "Teaser", ...range(0.4, 0.62) });
  await comment({
    ...range(0.08, 0.16),
    author: "Director",
    colour: "green",
    text: "Good opening. Keep this shot.",
  });
  const current = await comment({
    in_frame: at(PLAYHEAD),
    author: "Director",
    colour: "yellow",
    text: "Can we hold on this for 12 more frames?",
  });
  await api.post(`/markers/${current.id}/comments`, {
    author: "Editor",
    text: "Yes, it will be in the next version.",
  });
  await comment({
    ...range(0.66, 0.74),
    author: "Colourist",
    colour: "red",
    text: "Match the greens to the previous shot.",
  });

  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, colorScheme: "dark" });
  await page.goto(`${node.url}/videos/${id}?comment=${current.id}`);
  await playable(page);
  await expectFrame(page, current.in_frame);
  await pollVideo(page, "seeking").toBe(false);
  await pause(3 * SETTLE_MS);
  await page.screenshot({ path: join(folder, "player.jpg"), quality: 88 });
}

async function capturePages() {
  const { main, second, failed } = node.seed.videos;
  await api.post(`/videos/${main.id}/proxies`, { preset: "prores-proxy" });
  await until(
    "the proxy is ready",
    async () => (await api.list(`/videos/${main.id}/proxies`))[0].status === "ready",
    120,
  );
  // A node has only the logs of jobs that ran since it started.
  await api.waitForVideo(await api.upload(await makeVideo(join(node.folder, "Pickup.mov"))));
  // A draining node starts no jobs, so these two videos stay in their states.
  await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
  await api.post(`/videos/${second.id}/render`, { missing: false });
  const probing = await api.upload(await makeVideo(join(node.folder, "A003_C013.mov")));

  const video = `/videos/${main.id}`;
  const screens = [
    ["library", "/"],
    ["library-search", "/?q=market&sort=filename"],
    ["library-list", "/?view=list"],
    ["library-selection", "/", (page) => page.getByRole("checkbox").nth(1).check({ force: true })],
    ["library-palette", "/", (page) => press(page, "Control+k")],
    ["library-nothing", "/?q=zzzz"],
    ["video", video, (page) => press(page, "3")],
    ["video-keys", video, (page) => press(page, "?")],
    ["video-quality", video, (page) => button(page, /^Quality/).click()],
    ["video-marks", video, (page) => press(page, "Home", "i", "Shift+ArrowRight", "o", "Enter")],
    ["video-proxy", video, openRelinkReport],
    ["video-rendering", `/videos/${second.id}`],
    ["video-probing", `/videos/${probing}`],
    ["video-failed", `/videos/${failed.id}`],
    ["video-missing", "/videos/00000000-0000-7000-8000-000000000000"],
    ["jobs", "/jobs"],
    ["jobs-log", "/jobs?state=done", openJobLog],
    [
      "jobs-menu",
      "/jobs?state=waiting",
      (page) =>
        button(page, /^More actions for /)
          .first()
          .click(),
    ],
    ["nodes", "/nodes"],
    ["not-found", "/nowhere"],
    ["upload", "/upload"],
    ["upload-busy", "/upload", startUploads],
    ["upload-unfinished", "/upload", (page) => startUploads(page).then(() => page.reload())],
  ].filter(([name]) => names.length === 0 || names.includes(name));

  for (const [name, path, prepare] of screens)
    for (const [size, options] of Object.entries(SIZES)) {
      const page = await browser.newPage(options);
      page.on("pageerror", (error) => console.error(`${name}, ${size}: ${error.message}`));
      page.on("dialog", (dialog) => void dialog.accept());
      await page.goto(node.url + path);
      await (path === video ? playable(page) : pause(SETTLE_MS));
      await prepare?.(page);
      for (const colorScheme of ["dark", "light"]) {
        await page.emulateMedia({ colorScheme });
        await pause(SETTLE_MS);
        const file = join(folder, `${name}-${size}-${colorScheme}.png`);
        await page.screenshot({ path: file, fullPage: process.env.WHOLE === "1" });
      }
      await page.close();
    }
}

async function openRelinkReport(page) {
  await button(page, "Download").click();
  await button(page, /^Relink check/).click();
}

async function openJobLog(page) {
  await button(page, /^Show parts.*Pickup/)
    .first()
    .click();
  await button(page.locator(".job"), /^More actions for /)
    .first()
    .click();
  await menuItem(page, /log/).press("Enter");
}

/** Starts slow uploads of sparse files. */
async function startUploads(page) {
  const files = [
    "Dailies day 5.mp4",
    "SC014_TK06.mov",
    "interview_cam-a_with_a_name_too_long_for_a_phone.mxf",
  ];
  const paths = files.map((name) => join(node.folder, name));
  for (const path of paths) {
    writeFileSync(path, path);
    truncateSync(path, 200_000_000);
  }
  await (
    await limitUpload(page)
  )(10_000_000);
  await page.getByTestId("file-picker").setInputFiles(paths);
  await pause(3 * SETTLE_MS);
}
