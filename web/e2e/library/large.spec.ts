import { expect, poll, test } from "../support/fixtures.mjs";
import { scrollThrough } from "../support/scroll.mjs";
import { VIDEO_COUNT } from "../support/seeds.mjs";
import { IS_SHORT } from "../support/size.mjs";
import { expectText, expectVideoCount, holdRequests, openLibrary, press } from "../support/ui.mjs";

const ID_PREFIX = "01930000-0000-7000-8000-";
const idAt = (index) => ID_PREFIX + String(index).padStart(12, "0");
const scrollToShare = (page, share) =>
  page.evaluate((share) => scrollTo(0, document.documentElement.scrollHeight * share), share);

/** Makes the library list `total` copies of a real video. */
async function fakeLibrary(page, video, total) {
  const copy = (index) => ({ ...video, id: idAt(index), filename: `Reel ${index + 1}.mov` });
  // The tests count requests, so a change since the page was served must not cause a refetch.
  await page.route("**/api/v1/events?*", (route) =>
    route.continue({
      url: route
        .request()
        .url()
        .replace(/&since=\d+/, ""),
    }),
  );
  await page.route("**/api/v1/videos?*", (route) => {
    const query = new URL(route.request().url()).searchParams;
    if (query.has("q")) return route.fallback();
    const start = Number(query.get("cursor") ?? query.get("offset"));
    const end = Math.min(total, start + Number(query.get("limit") ?? 50));
    const items = Array.from({ length: end - start }, (_, index) => copy(start + index));
    return route.fulfill({ json: { items, total, next_cursor: end < total ? String(end) : null } });
  });
  await page.route(`**/api/v1/videos/${ID_PREFIX}*`, (route) =>
    route.fulfill({ json: copy(Number(new URL(route.request().url()).pathname.slice(-12))) }),
  );
}

/** Returns a list that collects the offsets of the pages that the UI requests. */
function recordOffsets(page) {
  const offsets = [];
  page.on("request", (request) => {
    const { pathname, searchParams } = new URL(request.url());
    if (pathname === "/api/v1/videos") offsets.push(searchParams.get("offset"));
  });
  return offsets;
}

test(
  "jumps to the end of 3,000 videos without loading the pages before it",
  { tag: "@long" },
  async ({ page, videos, errors }) => {
    // The copies have no comments or versions on the node.
    errors.allow(new RegExp(`404.*${ID_PREFIX}`));
    await fakeLibrary(page, videos.main, 3000);
    const offsets = recordOffsets(page);
    await openLibrary(page, "?sort=filename");
    await scrollToShare(page, 1);
    const last = page.locator("[data-index='2999'] a.card");
    await expect(last).toHaveAttribute("href", `/videos/${idAt(2999)}`);
    expect(offsets.length).toBeLessThanOrEqual(4);

    await last.click();
    await expectText(page, "3,000 of 3,000");
    await press(page, "Shift+B");
    await expect(page).toHaveURL(`/videos/${idAt(2998)}`);
    await page.goBack();
    await expect(last).toBeVisible();
  },
);

for (const [view, query, item, maxCells, tag] of [
  ["grid", "?sort=filename", ".card", 50, []],
  ["list", "?sort=filename&view=list", ".row", 30, "@long"],
])
  test(`the ${view} shows placeholders amid 100,000 videos`, { tag }, async ({ page, videos }) => {
    await fakeLibrary(page, videos.main, 100_000);
    await openLibrary(page, query);
    const cellSize = async () => {
      const { width, height } = await page.locator(".cell").nth(8).boundingBox();
      return [width, height].map(Math.round);
    };
    const loadedSize = await cellSize();

    // The browser scrolls before the script renders, so a background pattern has to fill the gap.
    const filler = await page.locator(".grid, .rows").evaluate((list) => {
      const { height, backgroundImage } = getComputedStyle(list, "::after");
      return { height: Number.parseFloat(height), backgroundImage };
    });
    expect(filler.height).toBeGreaterThan(1_000_000);
    expect(filler.backgroundImage).toContain("gradient");

    const offsets = recordOffsets(page);
    const release = await holdRequests(page, "**/api/v1/videos?*");
    await scrollToShare(page, 0.5);
    await expect(page.locator(`${item}-skeleton`, { hasText: "50,010" })).toBeVisible();
    expect(await cellSize()).toEqual(loadedSize);
    release();
    await expect(page.locator('[data-index="50009"] a')).toBeVisible();
    expect(offsets[0], "the visible page is requested first").toBe("50000");
    expect(offsets.length).toBeLessThanOrEqual(3);
    expect(await page.locator(".cell").count()).toBeLessThan(maxCells);

    await press(page, "/");
    await page.keyboard.type("market morning");
    await expectVideoCount(page, 1);
  });

test("scrolls through a big library and restores the position", { tag: "@long" }, async ({ page, api }) => {
  const total = IS_SHORT ? 1000 : 10_000;
  let count = VIDEO_COUNT;
  const fill = async () => {
    while (count < total) {
      count += 1;
      await api.startUpload(`Archive reel ${String(count).padStart(5, "0")}.mp4`);
    }
  };
  await Promise.all(Array.from({ length: 32 }, fill));

  const last = page.locator(`.cell[aria-posinset="${total}"]`);
  for (const query of ["?sort=created_at", "?sort=created_at&view=list"]) {
    await openLibrary(page, query);
    await scrollThrough(page, query);
    await scrollToShare(page, 1);
    await expect(last.locator("a")).toBeVisible();
    await expect(last).toHaveAttribute("aria-setsize", String(total));
    expect(await page.locator(".cell").count()).toBeLessThan(120);
  }
  await last.locator("a").click();
  await page.waitForURL("**/videos/*");
  await page.goBack();
  await expect(last.locator("a")).toBeVisible();
  await poll(() => page.evaluate(() => scrollY)).toBeGreaterThan(total * 10);

  await press(page, "/");
  await page.keyboard.type(IS_SHORT ? "reel 00432" : "reel 04321");
  await expect(page.locator("a.row")).toHaveCount(1);
});

test("Ctrl+A also selects the videos that aren't loaded yet", async ({ page, videos }) => {
  await fakeLibrary(page, videos.main, 500);
  await openLibrary(page, "?sort=filename");
  await page.locator("a.card").first().press("Control+a");
  await expectText(page, "500 selected");
});
