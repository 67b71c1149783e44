// Scrolls a page as fast as a wheel can, a turn every frame, and says what it cost.

import assert from "node:assert/strict";
import { IS_SHORT } from "./size.mjs";

const TURNS = IS_SHORT ? 60 : 240;
/** Of a wheel that is spun. */
const PIXELS_A_TURN = 180;

/**
 * Prints how long frames took, and how long the page's own thread was busy for each: a frame of 60 a second has
 * 16.7 ms. Without a graphics card the rest of a frame is spent on painting, in other threads.
 */
export async function scrollThrough(page, name) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable");
  const busy = async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    return metrics.find((metric) => metric.name === "TaskDuration").value * 1000;
  };
  await page.evaluate(() => {
    globalThis.shifts = [];
    new PerformanceObserver((list) => {
      for (const { value, sources } of list.getEntries())
        globalThis.shifts.push([value, ...sources.map(({ node }) => node?.className)]);
    }).observe({ type: "layout-shift" });
  });
  const before = await busy();
  const frames = await page.evaluate(
    async ([turns, pixels]) => {
      const times = [];
      let last = performance.now();
      for (let turn = 0; turn < turns; turn += 1) {
        scrollBy(0, pixels);
        await new Promise(requestAnimationFrame);
        const now = performance.now();
        times.push(now - last);
        last = now;
      }
      return times.sort((a, b) => a - b);
    },
    [TURNS, PIXELS_A_TURN],
  );
  const each = ((await busy()) - before) / TURNS;
  const at = (share) => frames[Math.floor(frames.length * share)].toFixed(1);
  const over = (ms) => frames.filter((time) => time > ms + 0.5).length;
  console.log(
    `e2e: ${name}: a frame took ${at(0.5)} ms, 95 % at most ${at(0.95)} ms; the page was busy for ${each.toFixed(1)} ms of it`,
  );
  console.log(
    `e2e: ${name}: ${over(16.7)} of ${TURNS} frames took more than 16.7 ms, ${over(33.3)} more than 33.3 ms`,
  );
  assert.deepEqual(await page.evaluate(() => globalThis.shifts), [], "nothing jumps while it is scrolled");
  assert.ok((await page.locator(".cell").count()) < 120, "only what is near the window is drawn");
}
