import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { VIDEO_COUNT } from "../support/seeds.mjs";
import {
  button,
  enter,
  expectText,
  expectVideoCount,
  heading,
  holdRequests,
  menuItem,
  openLibrary,
  press,
  runCommand,
} from "../support/ui.mjs";

test("the view, sort order and filters are kept in the URL", async ({ page }) => {
  await openLibrary(page);
  await button(page, "List").click();
  await button(page, "Name").click();
  await expect(page).toHaveURL("/?sort=filename&view=list");
  await button(page, "Filters").click();
  await menuItem(page, "Status").click();
  await menuItem(page, "Failed").click();
  await expectVideoCount(page, 2);

  const url = page.url();
  await page.locator("a.row").first().click();
  await page.waitForURL("**/videos/*");
  await page.goBack();
  await expect(page.locator("a.row")).toHaveCount(2);
  await expect(page).toHaveURL(url);
});

test("filters by camera and remembers the camera column", { tag: "@long" }, async ({ page }) => {
  await openLibrary(page, "?view=list");
  await button(page, "Filters").click();
  await menuItem(page, "Camera").click();
  await menuItem(page, "Sony FX6").click();
  await expectVideoCount(page, 2);
  await expect(page).toHaveURL(/camera=Sony/);

  await button(page, "Choose columns").press("Enter");
  const column = page.getByRole("menuitemcheckbox", { name: "Camera" });
  await expect(column).not.toBeChecked();
  await column.press("Enter");
  await press(page, "Escape");
  await expectText(page.locator(".rows-head"), "Camera");
  await page.reload();
  await expect(page.locator("a.row .row-camera")).toHaveText(["Sony FX6", "Sony FX6"]);
  await button(page, "Remove filter Camera Sony FX6").click();
  await expectVideoCount(page, VIDEO_COUNT);
});

test("saves a search, deletes it and undoes the deletion", { tag: "@long" }, async ({ page }) => {
  await openLibrary(page);
  const sidebar = page.getByRole("navigation", { name: "Sidebar" });
  const save = button(sidebar, "Save this search");
  await expect(save).toHaveCount(0);

  await page.goto("/?status=failed&q=card");
  await save.press("Enter");
  await enter(page, "To check");
  const saved = sidebar.getByRole("link", { name: "To check" });
  await expect(saved).toBeVisible();
  await expect(save).toHaveCount(0);

  await sidebar.getByRole("link", { name: "All items" }).click();
  await expectVideoCount(page, VIDEO_COUNT);
  await saved.click();
  await expect(button(page, "Remove filter Status Failed")).toBeVisible();
  await expect(page.getByRole("searchbox", { name: "Search videos" })).toHaveValue("card");

  await button(sidebar, "Delete To check").press("Enter");
  await expect(saved).toHaveCount(0);
  await press(page, "Control+z");
  await expect(saved).toBeVisible();
});

test("a poster scrubs through the video under the pointer", { tag: "@long" }, async ({ page }) => {
  await page.emulateMedia({ reducedMotion: "no-preference" });
  await openLibrary(page);
  const poster = page.locator(".card-picture:has(.poster)").first();
  const { width } = await poster.boundingBox();
  await poster.hover({ position: { x: 10, y: 60 } });
  await poster.hover({ position: { x: width * 0.2, y: 60 } });
  const sprite = poster.locator(".scrub svg svg");
  const early = await sprite.getAttribute("viewBox");
  await poster.hover({ position: { x: width * 0.9, y: 60 } });
  await poll(() => sprite.getAttribute("viewBox")).not.toBe(early);
  await page.mouse.move(5, 300);
  await expect(poster.locator(".scrub")).toHaveCount(0);
});

test("the command palette opens as soon as the page is rendered, and finds pages and videos", async ({
  page,
  videos,
}) => {
  await page.addInitScript(() => {
    const observer = new MutationObserver(() => {
      if (!document.querySelector(".shell")) return;
      observer.disconnect();
      document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "k", ctrlKey: true, bubbles: true }));
    });
    observer.observe(document, { childList: true, subtree: true });
  });
  await page.goto("/nodes");
  await expect(page.getByRole("combobox", { name: "Search or run a command" })).toBeFocused();
  await press(page, "Escape");
  await expect(heading(page, "Nodes")).toBeVisible();
  await runCommand(page, "jobs");
  await expect(heading(page, "Jobs")).toBeVisible();

  await press(page, "Control+k");
  await page.getByRole("combobox", { name: "Search or run a command" }).fill("trailer_v07");
  await expect(page.getByRole("option", { name: videos.log.filename }).first()).toBeVisible();
  await poll(async () => {
    await press(page, "ArrowDown");
    return page.getByRole("option", { selected: true }).textContent();
  }).toContain(videos.log.filename);
  await press(page, "Enter");
  await expect(heading(page, videos.log.filename)).toBeVisible();
});

test("a phone doesn't load the video page's script for the library", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  const urls = [];
  page.on("request", (request) => urls.push(request.url()));
  await Promise.all([page.waitForResponse(/\/inbox\?/), page.waitForResponse(/\/events\?/), page.goto("/")]);
  expect(urls.filter((url) => url.includes("VideoPage"))).toEqual([]);
});

test("keeps the library while offline, catches up afterwards, and copes with a slow search", async ({
  page,
  context,
  api,
  videos,
  errors,
}) => {
  errors.allow(/ERR_INTERNET_DISCONNECTED/);
  await openLibrary(page);
  await context.setOffline(true);
  const notice = page.getByText("You’re offline");
  await expect(notice).toBeVisible();
  await expect(page.locator("a.card").first()).toBeVisible();
  await api.delete(`/videos/${videos.main.id}`);
  await context.setOffline(false);
  await expect(notice).toHaveCount(0);
  await expectVideoCount(page, VIDEO_COUNT - 1);

  await test.step("pressing Enter twice before the results arrive opens the first result", async () => {
    const release = await holdRequests(page, "**/api/v1/videos?*");
    await press(page, "/");
    await enter(page, "SC014_TK05");
    await press(page, "Enter");
    release();
    await expect(heading(page, videos.multitrack.filename)).toBeVisible();
  });
});

test("uses the browser's language", async ({ newPage }) => {
  for (const [locale, lang, title] of [
    ["de-AT", "de", "Alle Dateien"],
    ["fr-FR", "fr", "Tous les éléments"],
    ["sv-SE", "en", "All items"],
  ]) {
    const page = await newPage({ locale });
    await page.goto("/");
    await expect(heading(page, title)).toBeVisible();
    await expect(page.getByRole("link", { name: title, exact: true }).first()).toBeVisible();
    await expect(page.locator("html")).toHaveAttribute("lang", lang);
    await page.close();
  }
});

test.describe("on a phone", () => {
  test.use(PHONE);

  test("opens a saved search in two taps", { tag: "@long" }, async ({ page, api, videos }) => {
    await api.post("/labels", { videos: [videos.main.id, videos.log.id], add_tags: ["interview"] });
    await api.post("/searches", { name: "Interviews", query: "tag=interview" });
    await openLibrary(page);
    await button(page, "Browse").tap();
    const sheet = page.getByRole("dialog", { name: "Browse" });
    await sheet.getByRole("link", { name: "Interviews" }).tap();
    await expectVideoCount(page, 2);
    await expect(sheet).toHaveCount(0);
  });
});
