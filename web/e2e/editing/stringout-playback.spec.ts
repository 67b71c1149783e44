import { join } from "node:path";
import type { Page } from "@playwright/test";
import type { Client } from "../support/client.mjs";
import { openFirefox } from "../support/firefox.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../support/numbered.mjs";
import { IS_SHORT } from "../support/size.mjs";
import { button, expectText, press } from "../support/ui.mjs";

/** Source `n` numbers its frames from `n` × 1000, so a number identifies the source too. */
const SOURCES = [
  { rate: "25/1", frames: 175, times: 0.5, seconds: 7 },
  { rate: "30000/1001", frames: 90, times: 1, seconds: 3 },
  { rate: "50/1", frames: 100, times: 0.25, seconds: 0 },
  { rate: "24000/1001", frames: 72, times: 0.75, seconds: 3 },
];

/** In and out points. They include single frames, one source twice in a row, and the ends of sources. */
const SHORT_ITEMS =
  "10-30 1020-1038 2031-2055 3005-3017 143-158 60-70 1050-1051 3030-3032 2080-2100 0-7 1078-1090 2010-2011 3060-3072 100-110 3040-3050 1000-1012 120-125";
/** With `TYPICAL=1`, the reported holds are those of items that last one or two seconds. */
const TYPICAL_ITEMS = "10-50 1002-1044 2011-2091 3001-3034 130-170 1047-1088 3037-3070 70-110";
const ITEMS = (process.env.TYPICAL ? TYPICAL_ITEMS : SHORT_ITEMS)
  .split(" ")
  .map((range) => range.split("-").map(Number));

const PASSES = IS_SHORT ? ["busy"] : ["playback", "busy"];

const CANVAS = [...SHAPE, ".stringout-screen canvas"];

interface Shown {
  /** `null` for an image without a number, such as a black one. */
  number: number | null;
  atMs: number;
}

const expectNumber = (page: Page, number: number | null) =>
  poll(() => page.evaluate(paintedNumber, CANVAS), "the displayed frame").toBe(number);

/** Plays to the end, and reads the canvas after each drawing and at each display refresh. */
async function recordPlayback(page: Page): Promise<Shown[]> {
  await page.evaluate(
    new Function(`globalThis.readNumber = () => (${paintedNumber})(${JSON.stringify(CANVAS)})`),
  );
  await page.evaluate(() => {
    const shown: Shown[] = [];
    globalThis.shown = shown;
    const read = () => {
      const number = globalThis.readNumber();
      if (number !== shown.at(-1)?.number) shown.push({ number, atMs: performance.now() });
    };
    const { drawImage } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.drawImage = function (...args) {
      drawImage.apply(this, args);
      if (this.canvas.isConnected) read();
    };
    const onRefresh = () => {
      read();
      requestAnimationFrame(onRefresh);
    };
    onRefresh();
  });
  await press(page, "Space");
  const hasEnded = (last: number) =>
    globalThis.shown.at(-1).number === last && document.querySelector("button[aria-label=Play]") !== null;
  await expect.poll(() => page.evaluate(hasEnded, ITEMS.at(-1)[1] - 1)).toBe(true);
  return page.evaluate(() => globalThis.shown);
}

function expectOnlyItemFrames(name: string, shown: Shown[]): void {
  const itemOf = ({ number }: Shown) =>
    ITEMS.findIndex(([from, to]) => number !== null && number >= from && number < to);
  expect(
    shown.filter((each) => itemOf(each) < 0),
    "wrong or black frames",
  ).toEqual([]);
  expect(shown, "the order").toEqual(shown.toSorted((a, b) => itemOf(a) - itemOf(b) || a.number - b.number));
  const cuts = ITEMS.map(([from]) => shown.findIndex(({ number }) => number === from));
  expect(cuts, "each item's first frame").not.toContain(-1);

  // Only reported, because it depends on the machine's load.
  const heldMs = (index: number) => Math.round(shown[index + 1].atMs - shown[index].atMs);
  const longerMs = (index: number) => Math.max(heldMs(index - 1), heldMs(index));
  const summary = (indexes: number[]) => {
    const holds = indexes.map(longerMs).sort((a, b) => a - b);
    return `median ${holds[holds.length >> 1]} ms, longest ${holds.at(-1)} ms`;
  };
  // Frames change only at a display refresh, so the same measurement away from the cuts is the baseline.
  const isAway = (index: number) => cuts.every((cut) => Math.abs(index - cut) > 1);
  const others = [...shown.keys()].slice(0, -1).filter(isAway);
  const frames = ITEMS.reduce((sum, [from, to]) => sum + to - from, 0);
  console.log(
    `${name}: ${shown.length} of ${frames} frames; hold at cuts: ${summary(cuts.slice(1))}; elsewhere: ${summary(others)}`,
  );
}

// With users, the videos are private and need playback grants.
test.use({ seed: "team", viewport: { width: 1000, height: 600 } });

async function createCuts(page: Page, api: Client, { folder, url }) {
  const ids: string[] = [];
  for (const [index, { rate, frames, ...options }] of SOURCES.entries()) {
    const file = join(folder, `${index}.mp4`);
    await makeNumbered(file, rate, frames, { ...options, first: index * 1000 });
    ids.push(await api.upload(file));
  }
  for (const id of ids) await api.waitForVideo(id);
  const items = ITEMS.map(([from, to]) => ({
    video: ids[Math.floor(from / 1000)],
    in_frame: from % 1000,
    out_frame: to % 1000,
  }));
  const stringout = await api.post("/stringouts", { name: "Cuts", items });
  const open = async () => {
    await page.goto(`${url}/stringouts/${stringout.id}`);
    await expectNumber(page, ITEMS[0][0]);
  };
  return { ids, stringout, open };
}

const keepBusy = (page: Page) =>
  page.evaluate(() =>
    setInterval(() => {
      const until = performance.now() + 130;
      while (performance.now() < until);
    }, 310),
  );

test("a string-out shows no wrong or black frame at any cut", async ({ page, api, node, errors }) => {
  const { ids, stringout, open } = await createCuts(page, api, node);

  await test.step("playback", async () => {
    await open();
    expectOnlyItemFrames("playback", await recordPlayback(page));
  });

  await test.step("stepping over each cut shows the frames that are rendered", async () => {
    await open();
    for (const [index, { duration_frames, source }] of stringout.items.slice(0, -1).entries()) {
      const { num, den } = source.frame_rate;
      await press(page, "Shift+O");
      await expectNumber(page, ITEMS[index][0] + Math.floor(((duration_frames - 1) * num) / (den * 25)));
      await press(page, "ArrowRight");
      await expectNumber(page, ITEMS[index + 1][0]);
    }
  });

  await test.step("a deleted source becomes a gap, and playback continues after it", async () => {
    errors.allow(new RegExp(`404.*${ids[0]}`));
    await open();
    await api.delete(`/videos/${ids[0]}`);
    await expectText(page.locator(".player-stage"), "Source unavailable");
    await expectNumber(page, null);
    await press(page, "Space");
    await poll(() => page.evaluate(paintedNumber, CANVAS)).not.toBeNull();
  });
});

test("a busy page stays inside the items", { tag: "@long" }, async ({ page, api, node }) => {
  const { open } = await createCuts(page, api, node);
  await open();
  await keepBusy(page);
  expectOnlyItemFrames("busy", await recordPlayback(page));
});

test("a browser without VideoFrame stays inside the items", { tag: "@long" }, async ({ page, api, node }) => {
  const { open } = await createCuts(page, api, node);
  await page.addInitScript("delete globalThis.VideoFrame");
  for (const name of PASSES) {
    await open();
    if (name === "busy") await keepBusy(page);
    expectOnlyItemFrames(name, await recordPlayback(page));
  }
});

test.describe("in Firefox", { tag: "@long" }, () => {
  test.use({ seed: "empty" });

  test("a string-out shows no wrong or black frame", async ({ api, node, viewport }) => {
    const browser = await openFirefox();
    try {
      const page = await browser.newPage({ viewport });
      const { open } = await createCuts(page, api, node);
      for (const name of PASSES) {
        await open();
        if (name === "busy") await keepBusy(page);
        expectOnlyItemFrames(name, await recordPlayback(page));
      }
    } finally {
      await browser.close();
    }
  });
});

test.describe("a lazy source", { tag: "@long" }, () => {
  test.use({ seed: "lazy", viewport: { width: 1800, height: 1000 } });

  test("plays on demand, in reverse and with its LUT", async ({ page, api, videos }) => {
    const items = [400, 148, 300].map((start) => ({
      video: videos.main.id,
      in_frame: start,
      out_frame: start + 20,
    }));
    await page.goto(`/stringouts/${(await api.post("/stringouts", { name: "Lazy", items })).id}`);
    await expectNumber(page, 400);
    await press(page, "l");
    await expectNumber(page, 319);
    await press(page, "j");
    await expectNumber(page, 400);

    const grey = () =>
      page.$eval(
        ".stringout-screen canvas",
        (canvas) => canvas.getContext("2d").getImageData(4, 4, 1, 1).data[1],
      );
    const plain = await grey();
    await api.put(`/videos/${videos.main.id}/look`, { look: "s-log2" });
    await poll(grey).not.toBe(plain);
    await expectNumber(page, 400);
    await button(page, "LUT").click();
    await poll(grey).toBe(plain);
  });
});
