// Accessibility checks with axe-core.

import { expect, test } from "./fixtures.mjs";
import { axeViolations } from "./page.mjs";

const STANDARDS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** Expects that axe finds no violations, and that the page doesn't scroll sideways. */
export async function expectAccessible(page, state = page.url(), rules = {}) {
  // Colours in the middle of a transition would fail the contrast check.
  await page.waitForFunction(() =>
    document
      .getAnimations()
      .every((animation) => animation.playState !== "running" || animation.effect.getTiming().iterations > 1),
  );
  const options = { runOnly: STANDARDS, rules, resultTypes: ["violations"], preload: false };
  expect.soft(await axeViolations(page, options), state).toEqual([]);
  const overflow = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  expect.soft(overflow, `${state}: horizontal overflow in pixels`).toBeLessThanOrEqual(0);
}

/** Waits for an element, then checks the page. */
export async function expectAccessibleWith(page, selector) {
  await expect(page.locator(selector).first()).toBeVisible();
  await expectAccessible(page, `${page.url()} with ${selector}`);
}

/**
 * Declares the tests in `declare` once for each window width and theme. The default set has one of them: 360 px in the
 * light theme, or 1440 px in the dark one. The long set has the other three.
 */
export function inEachLayout(declare, defaultWidth = 360) {
  for (const [width, colorScheme, tag] of [
    [1440, "dark", defaultWidth === 1440 ? [] : "@long"],
    [360, "light", defaultWidth === 360 ? [] : "@long"],
    [1440, "light", "@long"],
    [360, "dark", "@long"],
  ])
    test.describe(`${width} px, ${colorScheme}`, { tag }, () => {
      test.use({ viewport: { width, height: 800 }, colorScheme });
      declare();
    });
}
