// Checks layout shifts and zoom on the main pages.

import { pause } from "../../../tests/support/wait.mjs";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { playable } from "../support/page.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import { nextPaint } from "../support/ui.mjs";

/** Expects that the page, the top bar and the elements of `selector` stay within the window's width. */
function expectToFit(page, selector = "html") {
  const overflowing = (elements) =>
    elements
      .filter((element) => {
        const { left, right } = element.getBoundingClientRect();
        const scrolls = element.localName === "html" && element.scrollWidth > innerWidth;
        return element.checkVisibility() && (left < 0 || right > innerWidth || scrolls);
      })
      .map(({ localName, className }) => `${localName}.${className}`);
  return poll(() => page.$$eval(`html, .topbar-inner > *, ${selector}`, overflowing), page.url()).toEqual([]);
}

for (const width of [1440, 360])
  test(`pages load without layout shifts at ${width} px`, { tag: "@long" }, async ({ page, videos }) => {
    await page.setViewportSize({ width, height: 800 });
    await page.addInitScript(() => {
      globalThis.shifts = [];
      new PerformanceObserver((list) => {
        for (const { value, hadRecentInput, sources } of list.getEntries())
          if (!hadRecentInput) globalThis.shifts.push([value, ...sources.map(({ node }) => node?.className)]);
      }).observe({ type: "layout-shift", buffered: true });
    });
    // Simulates latency, so that each page is painted before its data arrives.
    await page.route(/\/api\/v1\/(?!events)|\/healthz/, async (route) => {
      await pause(100);
      await route.fallback();
    });
    for (const [path, selector] of [
      ["/", ".cell[data-index] a.card"],
      ["/?view=list", "a.row"],
      [`/videos/${videos.main.id}`, ".panel-head"],
      ["/jobs", ".work-row"],
      ["/nodes", ".node"],
      ["/upload", '.upload-place:has-text("ms round trip")'],
    ]) {
      await page.goto(path);
      await expect(page.locator(selector).first()).toBeVisible();
      if (path.startsWith("/videos")) await playable(page);
      await nextPaint(page);
      expect.soft(await page.evaluate(() => globalThis.shifts), path).toEqual([]);
    }
  });

test(
  "a job's menu and a busy upload page fit on a phone",
  { tag: "@long" },
  async ({ page, api, videos, errors }) => {
    errors.allow(/422.*uploads/);
    await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
    await api.post(`/videos/${videos.main.id}/proxies`, { preset: "h264-intra" });
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto("/jobs?state=waiting");
    await page.locator(".work-actions [aria-haspopup]").first().click();
    await expect(page.getByRole("menu")).toBeVisible();
    await expectToFit(page, "[role=menu]");

    await page.goto("/upload");
    const file = (name) => ({ name, mimeType: "video/quicktime", buffer: Buffer.from(name) });
    await page.getByTestId("file-picker").setInputFiles([file("one.mov"), file("two.txt")]);
    await expect(page.locator(".upload-row").nth(1)).toBeVisible();
    await expectAccessible(page);
  },
);

test(
  "the video and its controls are both in view at 200 % zoom",
  { tag: "@long" },
  async ({ newPage, videos }) => {
    const page = await newPage({ locale: "fr", viewport: { width: 640, height: 400 } });
    await page.goto(`/videos/${videos.main.id}`);
    await expect(page.locator(".player-row").first()).toBeVisible();
    await poll(async () => {
      const { y, height } = await page.locator(".player-controls").boundingBox();
      return y + height;
    }).toBeLessThanOrEqual(400);
    expect((await page.locator(".player-stage").boundingBox()).height).toBeGreaterThanOrEqual(150);
    await expectToFit(page);
  },
);

/** Doubles all font sizes and line heights, like a browser's text-only zoom. Runs in the page. */
function doubleTextSize() {
  const double = (rules) => {
    for (const rule of rules) {
      if (rule.style) {
        // A `font` shorthand that contains a variable doesn't expose its parts.
        const shorthand = /font:[^;]*?([\d.]+px)/.exec(rule.cssText)?.[1];
        for (const [name, fallback] of [
          ["font-size", shorthand],
          ["line-height", ""],
        ]) {
          const size = /^([\d.]+)px$/.exec(rule.style.getPropertyValue(name) || fallback)?.[1];
          if (size) rule.style.setProperty(name, `${2 * size}px`);
        }
      }
      if (rule.cssRules) double(rule.cssRules);
    }
  };
  document.documentElement.style.fontSize = "32px";
  for (const { cssRules } of document.styleSheets) double(cssRules);
}

/** Counts the elements that overlap a later one. Runs in the page. */
function countOverlaps(elements) {
  const boxes = elements.filter((each) => each.checkVisibility()).map((each) => each.getBoundingClientRect());
  const overlap = (a, b) =>
    a.left < b.right - 2 && b.left < a.right - 2 && a.top < b.bottom - 2 && b.top < a.bottom - 2;
  return boxes.filter((box, index) => boxes.slice(index + 1).some((other) => overlap(box, other))).length;
}

test(
  "text at twice its size is not cut off and doesn't overlap",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
    for (const [path, texts] of [
      ["/", ".card-name, .card-facts, .segments button"],
      ["/?view=list", ".row-name, .row-fact"],
      ["/jobs", ".work-name, .segments button"],
      ["/nodes", ".alert"],
      ["/upload", ".drop"],
      [`/videos/${videos.main.id}`, ".player-timecode, .player-frames, .composer-foot > *"],
    ]) {
      await page.setViewportSize({ width: 1279, height: 800 });
      await page.goto(path);
      for (const selector of texts.split(", ")) await expect(page.locator(selector).first()).toBeAttached();
      await page.evaluate(doubleTextSize);
      // The resize makes the UI measure its rows again.
      await page.setViewportSize({ width: 1280, height: 800 });
      await nextPaint(page);
      await expectToFit(page, texts);
      await poll(() => page.$$eval(texts, countOverlaps), `overlapping text on ${path}`).toBe(0);
    }
  },
);
