// Whenever a player rests, its timecode must be that of the frame on screen, which has its number painted into it.
// These tests use only the part of the page API that `firefox.mjs` has.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openBrowser } from "../support/browser.mjs";
import { findFirefox, openFirefox } from "../support/firefox.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink } from "../support/guest.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../support/numbered.mjs";

const FRAMES = 250;
const WINDOW = { viewport: { width: 1000, height: 640 } };

const PLAYERS = {
  "the video page": { image: "video", open: (_api, { id }) => `/videos/${id}` },
  "a review link": { image: "video", open: async (api, video) => (await createLink(api, [video])).url },
  "a string-out": {
    image: ".stringout-screen canvas",
    open: async (api, { id }) => {
      // One cut, after which the frame numbers continue.
      const items = [
        { video: id, out_frame: FRAMES / 2 },
        { video: id, in_frame: FRAMES / 2 },
      ];
      return `/stringouts/${(await api.post("/stringouts", { name: "Numbers", items })).id}`;
    },
  },
};

/** Keys that move the playhead and then stop it. A number waits until that many images have been shown. */
const MOVES = [
  (round) => ["Space", 1 + (round % 3), "k"],
  (round) => [`Shift+${1 + (round % 7)}`, "j", 1, "k"],
  (round) => ["Space", 2 + (round % 3), "k"],
  () => ["l", "l", 2, "k"],
  (round) => ["Space", `Shift+${1 + (round % 7)}`, 2, "k"],
];

/** Adds functions that read the player. Runs in the page. */
function install(shape) {
  const painted = () => globalThis.paintedNumber(shape);
  const counter = () => {
    const { textContent } = document.querySelector(".player-time, .controls .time");
    const [, seconds, frames] = /\d\d:00:(\d\d):(\d\d)/.exec(textContent).map(Number);
    return seconds * 25 + frames;
  };
  const isPaused = () => document.querySelector(".control[aria-label=Play]") !== null;
  globalThis.player = {
    read: () => ({
      isPaused: isPaused(),
      counter: counter(),
      painted: painted(),
    }),
    /** Returns the frame from which it stepped. */
    step: () => {
      const from = counter();
      document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowRight", bubbles: true }));
      return from;
    },
    /** Pauses, and returns the position on which the next key would act. */
    pause: async () => {
      document.body.dispatchEvent(new KeyboardEvent("keydown", { key: " ", code: "Space", bubbles: true }));
      await null;
      return { isPaused: isPaused(), counter: counter() };
    },
    waitForImages: async (count) => {
      for (let left = count, last = painted(); left > 0;) {
        await new Promise(requestAnimationFrame);
        if (isPaused()) return;
        const now = painted();
        if (now !== last) left -= 1;
        last = now;
      }
    },
    /** The number in a screenshot. The image is centred in its element. */
    inScreenshot: async (base64) => {
      const png = new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))]);
      const box = document.querySelector(shape[4]).getBoundingClientRect();
      const width = Math.min(box.width, (box.height * 16) / 9);
      const height = (width * 9) / 16;
      const [x, y] = [box.x + (box.width - width) / 2, box.y + (box.height - height) / 2];
      return globalThis.paintedNumber(shape, await createImageBitmap(png, x, y, width, height));
    },
  };
}

async function openPlayer(page, url, image) {
  await page.goto(url);
  await page.evaluate(new Function(`globalThis.paintedNumber = ${paintedNumber}`));
  await page.evaluate(install, [...SHAPE, image]);
  // The players load on the first interaction.
  await poll(async () => {
    await page.keyboard.press("Home");
    return page.evaluate((shape) => globalThis.paintedNumber(shape), [...SHAPE, image]);
  }).not.toBeNull();
}

const read = (page) => page.evaluate(() => globalThis.player.read());

const expectRestAt = (page, frame, message) =>
  poll(() => read(page), message).toEqual({ isPaused: true, counter: frame, painted: frame });

async function perform(page, keys) {
  for (const key of keys) {
    if (typeof key === "string") await page.keyboard.press(key);
    else await page.evaluate((count) => globalThis.player.waitForImages(count), key);
  }
}

/** With a `screenshot` path, the number is also read from the screen itself. */
async function checkMoves(page, rounds, screenshot) {
  for (let round = 0; round < rounds; round += 1) {
    const keys = MOVES[round % MOVES.length](round);
    const message = `round ${round}, after ${keys.join(" ")}`;
    await perform(page, keys);

    await poll(async () => {
      const { isPaused, counter, painted } = await read(page);
      if (!screenshot) return { isPaused, errors: [counter - painted] };
      await page.screenshot({ path: screenshot });
      const png = readFileSync(screenshot, "base64");
      const onScreen = await page.evaluate((png) => globalThis.player.inScreenshot(png), png);
      return { isPaused, errors: [...new Set([counter - painted, counter - onScreen])] };
    }, message).toEqual({ isPaused: true, errors: [0] });

    // Keys act on the same frame.
    const from = await page.evaluate(() => globalThis.player.step());
    await expectRestAt(page, Math.min(from + 1, FRAMES - 1), `${message} and a step`);
  }
}

/** A mark or a comment can follow a pause before the browser has reported it. */
async function checkPauseIsImmediate(page) {
  await perform(page, ["Home", "Space", 2]);
  const { isPaused, counter } = await page.evaluate(() => globalThis.player.pause());

  expect(isPaused).toBe(true);
  await expectRestAt(page, counter, "after a pause");
}

/** Plays beyond both points of a subclip, while the page is too busy to pause in time. */
async function checkSubclipLink(page, api, video) {
  const clip = await api.post(`/videos/${video.id}/clips`, { in_frame: 60, out_frame: 70 });
  const { url } = await createLink(api, [], { items: [{ clip: clip.id }], restrict_subclips: false });
  await openPlayer(page, url, "video");
  await page.evaluate(() => {
    setInterval(() => {
      const until = performance.now() + 150;
      while (performance.now() < until);
    }, 200);
  });

  for (const [key, frame] of [
    ["Space", 69],
    ["j", 60],
    ["l", 69],
  ]) {
    await page.keyboard.press(key);
    await expectRestAt(page, frame, `after ${key}`);
  }
}

async function uploadNumbered(node, api) {
  const file = join(node.folder, "numbered.mp4");
  await makeNumbered(file, "25/1", FRAMES, { times: 0.5, seconds: FRAMES / 25 });
  return api.waitForVideo(await api.upload(file));
}

test.use({ seed: "empty", ...WINDOW });

test("every player shows the timecode of the frame on screen", async ({ page, node, api }) => {
  const video = await uploadNumbered(node, api);
  for (const [name, { image, open }] of Object.entries(PLAYERS))
    await test.step(name, async () => {
      await openPlayer(page, new URL(await open(api, video), node.url).href, image);
      await checkMoves(page, 10);
      if (image === "video") await checkPauseIsImmediate(page);
    });
  await test.step("a link to a subclip", () => checkSubclipLink(page, api, video));
});

for (const [browserName, launch] of [
  ["Chromium", openBrowser],
  ["Firefox", openFirefox],
])
  test.describe(`in ${browserName}`, { tag: "@long" }, () => {
    test.skip(
      browserName === "Firefox" && !findFirefox(),
      "Firefox is not installed: run scripts/setup.sh browsers",
    );
    let browser = null;
    test.beforeEach(async () => {
      browser = await launch();
    });
    test.afterEach(() => browser?.close());

    for (const [name, { image, open }] of Object.entries(PLAYERS))
      test(`${name} matches its screenshot after 100 moves`, async ({ node, api }, info) => {
        const url = new URL(await open(api, await uploadNumbered(node, api)), node.url);
        const page = await browser.newPage(WINDOW);
        await openPlayer(page, url.href, image);
        await checkMoves(page, 100, info.outputPath("screen.png"));
      });

    test("a link to a subclip stops on its points", async ({ node, api }) => {
      await checkSubclipLink(await browser.newPage(WINDOW), api, await uploadNumbered(node, api));
    });
  });
