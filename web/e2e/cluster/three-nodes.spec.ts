// Stories against the real program: a day of an editor, by keyboard alone, a night of an admin, whose node dies, and a
// library of ten thousand videos.
//
//     node web/e2e/stories.mjs PROGRAM [editor|admin|thousands]
//
// CLIPS says how many clips the editor has (30). It starts three nodes of its own, in two sites, and needs ffmpeg for the
// clips, which all differ.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson, uploadRequest } from "../../scripts/common/api.mjs";
import { TestCluster } from "../../scripts/common/node.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { axeViolations, screenshot, shownFrame } from "./page.mjs";
import { scrollThrough } from "./scroll.mjs";

const [program = "target/release/reelmesh", ...only] = process.argv.slice(2);
const CLIPS = Number(process.env.CLIPS ?? 30);
const cluster = await TestCluster.start(program, ["north-1", "north-2", "south-1"]);
const browser = await openBrowser();
let failed = 0;
try {
  for (const [name, story] of Object.entries({ editor, admin, thousands })) {
    if (only.length > 0 && !only.includes(name)) continue;
    const began = Date.now();
    try {
      await story();
      console.log(`stories: ${name} passed in ${Math.round((Date.now() - began) / 1000)} s`);
    } catch (error) {
      failed += 1;
      console.error(`stories: ${name} failed`, error);
    }
  }
} finally {
  await browser.close();
}
process.exit(failed === 0 ? 0 : 1);

/** Uploads, finds, watches, marks ten subclips and exports them, and never touches the mouse. */
async function editor() {
  const folder = join(cluster.folder, "clips");
  mkdirSync(folder);
  const files = [];
  for (let number = 1; number <= CLIPS; number += 1) {
    const file = join(folder, `Day 5 take ${String(number).padStart(2, "0")}.mp4`);
    makeClip(file, number);
    files.push(file);
  }
  await visit("north-1", async (page, url) => {
    const api = (path) => fetchJson(`${url}/api/v1${path}`);
    const press = async (...keys) => {
      for (const key of keys) await page.keyboard.press(key);
    };
    await page.goto(url);
    await page.getByRole("heading", { name: "Library" }).waitFor();
    await go(page, "Upload videos");
    await page.waitForURL("**/upload");
    await page.getByText(/Uploading to north-1 at north/).waitFor();
    await choose(page, files);
    await until("all of them are sent", async () => (await api("/videos?limit=1")).total === CLIPS, 300);
    await page
      .locator(".upload-row[data-phase=done]")
      .nth(CLIPS - 1)
      .waitFor({ timeout: 120_000 });

    // The same file again is known before it is sent.
    await choose(page, [files[0]]);
    await page.locator(".upload-row[data-phase=known]").waitFor({ timeout: 30_000 });
    assert.equal((await api("/videos?limit=1")).total, CLIPS, "it is not there twice");

    await until(
      "all of them are rendered",
      async () => (await api("/videos?status=ready&limit=1")).total === CLIPS,
      900,
    );
    await go(page, "Go to library");
    await press("/");
    await page.keyboard.type("take 07");
    await until("one is found", async () => (await page.locator("a.card").count()) === 1);
    await press("Enter", "Enter");
    await page.waitForURL("**/videos/*");
    const id = page.url().split("/").at(-1);
    await page.locator(".seek").waitFor();
    await press("Space");
    await until("it plays", async () => (await shownFrame(page)) > 10);
    await press("k");
    for (let number = 0; number < 10; number += 1) {
      await press("Home", ...Array(number * 3).fill("ArrowRight"), "i");
      await press(...Array(2).fill("ArrowRight"), "o", "Enter");
      await page.getByRole("textbox", { name: "Name" }).waitFor();
      if (number === 0) await page.keyboard.type("Opening");
      await press("Enter");
      await until("it is in the list", async () => (await page.locator(".clip").count()) === number + 1);
    }
    const { clips } = await api(`/videos/${id}`);
    assert.equal(clips.length, 10);
    assert.deepEqual(
      clips.map(({ in_frame, out_frame }) => [in_frame, out_frame]),
      Array.from({ length: 10 }, (_, number) => [number * 3, number * 3 + 3]),
    );
    await press("e");
    await page.getByRole("menuitem", { name: /^EDL/ }).waitFor();
    const download = page.waitForEvent("download");
    await press("Enter");
    const edl = readFileSync(await (await download).path(), "utf8");
    assert.equal(edl.match(/^\d{3} /gm)?.length, 10, edl);
    assert.match(edl, /Opening/);
    await seen(page, "editor");
  });
}

/** A node dies while the page is open: what happened, what is being done, what to do; and it comes back. */
async function admin() {
  await visit("north-1", async (page, url) => {
    await page.goto(`${url}/nodes`);
    const alerts = page.getByRole("region", { name: "Alerts" });
    await page.getByRole("heading", { name: "south-1" }).waitFor();
    await page.getByRole("heading", { name: "Connections between sites" }).waitFor({ timeout: 60_000 });
    await page
      .getByRole("row", { name: /north – south/ })
      .getByText(/ ms$/)
      .first()
      .waitFor({ timeout: 60_000 });
    await cluster.node("south-1").kill();
    await alerts.getByText(/south-1 is offline/).waitFor({ timeout: 60_000 });
    await alerts.getByText(/Other nodes take over its jobs/).waitFor();
    await alerts.getByText(/reelmesh serve --config cluster.toml --node south-1/).waitFor();
    await alerts.getByText(/Only 2 of 3 voters are up/).waitFor();
    await seen(page, "admin-away");
    cluster.node("south-1").launch();
    await until("it is back", async () => (await alerts.getByText(/south-1 is offline/).count()) === 0, 90);

    // The very node that the page speaks to dies.
    await cluster.node("north-1").kill();
    await page.getByText("Using north-2").waitFor({ timeout: 30_000 });
    await alerts.getByText(/north-1 is offline/).waitFor({ timeout: 60_000 });
    await seen(page, "admin-elsewhere", false);
    cluster.node("north-1").launch();
    await until("the page returns", async () => (await page.getByText("Using north-2").count()) === 0, 90);

    // What an attempt said, whichever node ran it.
    const { items } = await fetchJson(`${url}/api/v1/jobs?limit=1`);
    if (items.length > 0) {
      await page.goto(`${url}/jobs`);
      await page
        .getByRole("button", { name: /^Show parts/ })
        .first()
        .press("Enter");
      await page
        .locator(".job")
        .getByRole("button", { name: /^More: / })
        .first()
        .press("Enter");
      await page.getByRole("menuitem", { name: /log/ }).press("Enter");
      await page.getByRole("dialog").waitFor();
      await seen(page, "admin-log");
    }
  });
}

/** Ten thousand videos, the oldest first: those of the editor, and so many that were only announced. */
async function thousands() {
  const wanted = 10_000;
  await visit("north-1", async (page, url) => {
    const total = async () => (await fetchJson(`${url}/api/v1/videos?limit=1`)).total;
    let number = await total();
    const announce = async () => {
      while (number < wanted) {
        number += 1;
        const name = `Archive reel ${String(number).padStart(5, "0")}.mp4`;
        const answer = await fetch(`${url}/api/v1/uploads`, uploadRequest(name, 1000));
        assert.equal(answer.status, 201, await answer.text());
      }
    };
    await Promise.all(Array.from({ length: 32 }, announce));
    assert.equal(await total(), wanted);
    for (const [address, cell] of [
      ["/?sort=created_at", "a.card"],
      ["/?sort=created_at&view=list", "a.row"],
    ]) {
      await page.goto(url + address);
      await page.locator(cell).first().waitFor();
      await scrollThrough(page, address);
      await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
      await page.locator(`.cell[aria-posinset="${wanted}"] a`).waitFor({ timeout: 60_000 });
    }
    await page.keyboard.press("/");
    await page.keyboard.type("reel 04321");
    await until("one is found", async () => (await page.locator("a.row").count()) === 1);
  });
}

/** axe finds nothing on it, and nothing is wider than the window. */
async function seen(page, name, looked = true) {
  await screenshot(page, `story-${name}`);
  if (looked) assert.deepEqual(await axeViolations(page), []);
}

async function visit(name, story) {
  const context = await browser.newContext({
    viewport: { width: 1440, height: 900 },
    acceptDownloads: true,
    bypassCSP: true,
  });
  const page = await context.newPage();
  try {
    await story(page, cluster.node(name).url);
  } catch (error) {
    await screenshot(page, "story-failure");
    throw error;
  } finally {
    await context.close();
  }
}

/** By the palette, as somebody does who does not want the mouse. */
async function go(page, what) {
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search or run a command" }).waitFor();
  await page.keyboard.type(what);
  await page.keyboard.press("Enter");
}

/** By the keyboard, up to the window of the system, which no page can see. */
async function choose(page, files) {
  await tabTo(page, (element) => element.matches("input[type=file]"));
  for (let tries = 1; ; tries += 1) {
    const chooser = page.waitForEvent("filechooser", { timeout: 5000 }).catch(() => null);
    await page.keyboard.press("Space");
    const opened = await chooser;
    if (opened) return opened.setFiles(files);
    assert.ok(tries < 5, "the space bar opens the window of files");
  }
}

async function tabTo(page, wanted) {
  await page.evaluate(() => document.activeElement?.blur());
  for (let step = 0; step < 300; step += 1) {
    await page.keyboard.press("Tab");
    if (await page.evaluate(`(${wanted})(document.activeElement)`)) return;
  }
  assert.fail(`Tab does not lead to ${wanted}`);
}

/** Two seconds, each file another colour. */
function makeClip(file, number) {
  const colour = `0x${((number * 2_654_435) % 0xffffff).toString(16).padStart(6, "0")}`;
  execFileSync("ffmpeg", [
    ..."-hide_banner -loglevel error -y -f lavfi".split(" "),
    "-i",
    `color=c=${colour}:s=320x180:r=25:d=2`,
    ..."-c:v libx264 -preset ultrafast -g 25 -pix_fmt yuv420p -movflags +faststart".split(" "),
    file,
  ]);
}
