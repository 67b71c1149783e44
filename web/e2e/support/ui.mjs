// Actions and assertions for the team UI.

import { readFileSync } from "node:fs";
import { expect, poll } from "./fixtures.mjs";
import { playable, shownFrame } from "./page.mjs";

/** Finds a button by its exact name or a pattern. */
export const button = (scope, name) => scope.getByRole("button", { name, exact: true });
export const menuItem = (page, name) => page.getByRole("menuitem", { name });
export const heading = (page, name) => page.getByRole("heading", { level: 1, name, exact: true });
export const comment = (page, text) => page.locator(".thread-text", { hasText: text });
export const selectionBar = (page) => page.getByRole("toolbar", { name: "Selection" });

export const expectText = (scope, text) => expect(scope.getByText(text).first()).toBeVisible();
export const expectFrame = (page, frame) => poll(() => shownFrame(page), "the displayed frame").toBe(frame);

/** Expects the number of videos that the library reports. */
export function expectVideoCount(page, count) {
  const hasText = new RegExp(`^${count.toLocaleString("en")} items?$`);
  return expect(page.getByRole("status").filter({ hasText })).toBeVisible();
}

/** Polls a property of the video element. */
export const pollVideo = (page, name) =>
  poll(() => page.$eval("video", (video, name) => video[name], name), `video.${name}`);

export async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

/** Types into the focused field and presses Enter. */
export async function enter(page, text) {
  await page.keyboard.type(text);
  await page.keyboard.press("Enter");
}

/** Presses `key` until the element with this `aria-label` has the focus. */
export async function tabTo(page, label, key = "Tab") {
  for (let step = 0; step < 200; step += 1) {
    if ((await page.evaluate(() => document.activeElement?.getAttribute("aria-label"))) === label) return;
    await page.keyboard.press(key);
  }
  throw new Error(`${key} doesn't reach "${label}"`);
}

/** Opens a menu and chooses an item, with the keyboard. */
export async function chooseFromMenu(page, menu, item) {
  await button(page, menu).press("Enter");
  await menuItem(page, item).press("Enter");
}

/** Chooses an action from the selection bar's menu, followed by the items of its submenu. */
export async function chooseForSelection(page, ...items) {
  await button(selectionBar(page), "More actions").click();
  for (const item of items) await menuItem(page, item).click();
}

/** Opens the account menu. */
export const openAccountMenu = (page) => button(page, /^Account and settings/).click();

/** Opens a project's settings from the list of projects. */
export async function openProject(page, name) {
  await page.goto("/projects");
  await page.getByRole("table", { name: "Projects" }).getByRole("link", { name }).click();
}

/** Opens the command palette and runs the best match for `text`. */
export async function runCommand(page, text) {
  await page.keyboard.press("Control+k");
  await expect(page.getByRole("combobox", { name: "Search or run a command" })).toBeFocused();
  await enter(page, text);
}

/** Goes to a path inside the loaded UI, as a link does. That costs a fraction of `page.goto`, which loads the UI again. */
export async function navigate(page, path) {
  await page.evaluate((path) => {
    history.pushState({}, "", path);
    scrollTo(0, 0);
    dispatchEvent(new PopStateEvent("popstate"));
  }, path);
  await nextPaint(page);
}

export async function openLibrary(page, query = "") {
  await page.goto(`/${query}`);
  await expect(page.locator(".cell[data-index] a").first()).toBeVisible();
}

/** Opens a video and waits until the player can show frames. */
export async function openVideo(page, { id }) {
  await page.goto(`/videos/${id}`);
  await playable(page);
}

/** Like `openVideo`, without loading the UI again. */
export async function showVideo(page, { id }) {
  await navigate(page, `/videos/${id}`);
  await playable(page);
}

/** Selects videos in the library by position. */
export async function selectVideos(page, ...positions) {
  for (const position of positions) {
    const cell = page.locator(".cell").nth(position);
    await cell.hover();
    await cell.getByRole("checkbox").check();
  }
}

/** Drops files on the page. Each is `[name, content]`, where the content is a string or a Buffer. */
export function dropFiles(page, files) {
  const encoded = files.map(([name, content]) => [name, Buffer.from(content).toString("base64")]);
  // Repeats the drop until the page's handler is installed and has cancelled the event.
  return page.waitForFunction((files) => {
    const dataTransfer = new DataTransfer();
    for (const [name, base64] of files)
      dataTransfer.items.add(new File([Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))], name));
    return !document.body.dispatchEvent(
      new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }),
    );
  }, encoded);
}

/** Runs `action` and returns the name and text of the file that it downloads. */
export async function download(page, action) {
  const [file] = await Promise.all([page.waitForEvent("download"), action()]);
  return { name: file.suggestedFilename(), text: readFileSync(await file.path(), "utf8") };
}

/** Changes the node's JSON responses to GET requests, for a state that is expensive to reach for real. */
export function editResponses(page, url, edit) {
  return page.route(url, async (route) => {
    if (route.request().method() !== "GET") return route.fallback();
    // The request fails if the page navigates or closes first.
    const response = await route.fetch().catch(() => null);
    const json = await response?.json().catch(() => null);
    if (!json) return route.abort();
    return route.fulfill({ response, json: edit(json, new URL(route.request().url())) });
  });
}

/** Holds back matching requests until the returned function is called. */
export async function holdRequests(page, url, shouldHold = () => true) {
  let release;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  await page.route(url, async (route) => {
    if (shouldHold(route.request())) await released;
    await route.fallback();
  });
  return release;
}

/** Waits until the browser has painted the current state. */
export const nextPaint = (page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

/** Makes the relink report of an edit proxy say that Avid rejects its reel name. */
export const breakRelinkReport = (page) =>
  editResponses(page, "**/api/v1/proxies/*/report", (report) => ({
    ...report,
    rules: [
      ...report.rules.filter(({ rule }) => rule !== "reel"),
      { rule: "reel", holds: false, original: "A003", proxy: "none", note: "The proxy has no reel name." },
    ],
    editors: report.editors.map((entry) =>
      entry.editor.startsWith("Avid")
        ? { ...entry, relinks: false, blocked_by: ["reel"] }
        : { ...entry, warnings: ["reel"] },
    ),
  }));
