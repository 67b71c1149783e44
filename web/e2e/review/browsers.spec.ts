// A review in Chromium and in Firefox, on a page that was never open before: find a take by a word of its comment, mark a
// range, comment on it, copy the link to it, go to the next take. By keyboard alone, and by mouse but for the texts.
//
//     node web/e2e/review.mjs PROGRAM [chromium|firefox]

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fetchJson, uploadRequest } from "../../scripts/common/api.mjs";
import { TestNode } from "../../scripts/common/node.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { openBrowser } from "./browser.mjs";
import { openFirefox } from "./firefox.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "./numbered.mjs";
import { complaintsOf, screenshot } from "./page.mjs";
import { Person } from "./person.mjs";

const BROWSERS = { chromium: openBrowser, firefox: openFirefox };
/** More would mean that the page has become slower to use, whatever the machine. */
const STEPS_MAX = 13;
const WINDOW = { viewport: { width: 1440, height: 900 } };
const FRAMES = 200;
const TAKES = ["Take 1", "Take 2", "Take 3", "Take 4"];
/** Takes with this word in a comment. The newest is found first. */
const [WORD, FIRST, NEXT] = ["flicker", "Take 3", "Take 2"];

const [program = "target/debug/reelmesh", ...only] = process.argv.slice(2);
// First, so that a missing one is named at once.
const browsers = [];
for (const [name, open] of Object.entries(BROWSERS))
  if (only.length === 0 || only.includes(name)) browsers.push([name, await open()]);
const node = await TestNode.create(program, "review");
await node.start();
const api = (path, options) => fetchJson(`${node.url}/api/v1${path}`, options);
const ids = {};
for (const [index, name] of TAKES.entries()) ids[name] = await upload(name, FRAMES + index);
await until(
  "the takes are ready",
  async () => (await api("/videos?status=ready")).total === TAKES.length,
  180,
);
for (const name of [FIRST, NEXT]) await comment(ids[name], `The lamps ${WORD} here`);

let failed = 0;
for (const [name, browser] of browsers) {
  for (const story of [byKeys, byMouse]) {
    const page = await browser.newPage(WINDOW);
    const complaints = complaintsOf(page);
    try {
      const person = new Person(page);
      await page.goto(node.url);
      const began = Date.now();
      const text = `Too dark in ${name} ${story.name}`;
      await story(person, text);
      await person.sees(NEXT);
      const seconds = ((Date.now() - began) / 1000).toFixed(1);
      console.log(`review: ${name}, ${story.name}: ${person.steps} steps in ${seconds} s`);
      assert.ok(person.steps <= STEPS_MAX, `${person.steps} steps`);
      await plays(page);
      await isLinked(browser, text);
      assert.deepEqual(complaints, [], "the console stays silent");
    } catch (error) {
      failed += 1;
      console.error(`review: ${name}, ${story.name} failed`, error);
      await screenshot(page, `review-${name}-${story.name}`);
    }
    await page.close();
  }
  await browser.close();
}
await node.remove();
process.exit(failed === 0 ? 0 : 1);

async function byKeys(person, text) {
  await person.press("/");
  await person.type(WORD);
  await person.sees("2 videos");
  await person.press("Enter", "Enter");
  await person.sees(`of ${FRAMES + 2}`);
  await person.press("2", "i", "Shift+ArrowRight", "o", "m");
  await person.type(text);
  await person.press("Enter");
  await person.sees(text);
  await person.press("c");
  await person.sees("Link to the marked range copied.");
  await person.press("Shift+N");
}

async function byMouse(person, text) {
  await person.click("Search");
  await person.type(WORD);
  await person.sees("2 videos");
  await person.click(FIRST);
  await person.sees(`of ${FRAMES + 2}`);
  await person.click("Position", 40.5 / (FRAMES + 2));
  await person.click("Mark in");
  await person.click("Position", 65.5 / (FRAMES + 2));
  await person.click("Mark out");
  await person.click("Comment at");
  await person.type(text);
  await person.click("Add comment");
  await person.sees(text);
  await person.click("Share");
  await person.click("Copy link to the marked range");
  await person.sees("Link to the marked range copied.");
  await person.click("Next video");
}

/** Its pictures change while it plays. */
async function plays(page) {
  const painted = () => page.evaluate(paintedNumber, SHAPE);
  await page.keyboard.press("Home");
  await page.keyboard.press("Space");
  await until("the next take plays", async () => (await painted()) > 10);
  await page.keyboard.press("Space");
}

/** The comment is on the marked range, and the copied link opens the video there. */
async function isLinked(browser, text) {
  const { items } = await api(`/videos/${ids[FIRST]}/markers`);
  const { in_frame, out_frame } = items.find((marker) => marker.text === text);
  assert.deepEqual([in_frame, out_frame], [40, 66]);
  const library = await browser.newPage(WINDOW);
  await library.goto(node.url);
  await new Person(library).press("/", "Control+v");
  const pasted = () => library.evaluate(() => document.querySelector("input[type=search]").value);
  await until("the link is pasted", async () => (await pasted()) !== "");
  const link = await pasted();
  await library.close();
  assert.equal(link, `${node.url}/videos/${ids[FIRST]}?in=${in_frame}&out=${out_frame}`);
  // In a page of its own: a page that writes its address just then would end the way to another one in Firefox.
  const page = await browser.newPage(WINDOW);
  await page.goto(link);
  const painted = () => page.evaluate(paintedNumber, SHAPE);
  await until("its first frame is painted", async () => (await painted()) === in_frame);
  assert.ok(await page.evaluate(() => document.querySelector(".timeline-range") !== null), "it is marked");
  await page.close();
}

async function upload(name, frames) {
  const file = join(node.folder, `${frames}.mp4`);
  await makeNumbered(file, "25/1", frames, { seconds: frames / 25 });
  const body = readFileSync(file);
  const answer = await fetch(`${node.url}/api/v1/uploads`, uploadRequest(`${name}.mp4`, body.length, body));
  return answer.headers.get("reelmesh-video-id");
}

function comment(id, text) {
  return api(`/videos/${id}/markers`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ in_frame: 10, out_frame: 11, text, colour: "red", author: "Ruth" }),
  });
}
