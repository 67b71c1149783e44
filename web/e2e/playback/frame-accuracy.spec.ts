// Each frame of these videos has its number painted into it, which the tests compare with the number that the UI shows.

import { join } from "node:path";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../support/numbered.mjs";
import { shownFrame } from "../support/page.mjs";
import { button, openVideo, pollVideo } from "../support/ui.mjs";

const FRAMES = 200;

test.use({ seed: "empty", viewport: { width: 1100, height: 700 } });

async function uploadNumbered(node, api, ...options) {
  const file = join(node.folder, "numbered.mp4");
  await makeNumbered(file, ...options);
  return api.waitForVideo(await api.upload(file));
}

for (const [rate, framesPerSecond] of [
  ["24000/1001", 24],
  ["25/1", 25],
  ["60000/1001", 60],
])
  test(
    `steps and seeks to exact frames at ${rate} fps`,
    { tag: rate === "60000/1001" ? [] : "@long" },
    async ({ page, node, api }) => {
      await openVideo(page, await uploadNumbered(node, api, rate, FRAMES, { times: 0.5 }));
      const step = async (key, frame) => {
        await page.keyboard.press(key);
        const read = async () => ({
          shown: await shownFrame(page),
          painted: await page.evaluate(paintedNumber, SHAPE),
        });
        await poll(read, `after ${key}`).toEqual({ shown: frame, painted: frame });
      };
      await step("Home", 0);
      for (let frame = 1; frame <= 30; frame += 1) await step("ArrowRight", frame);
      for (let frame = 29; frame >= 12; frame -= 1) await step("ArrowLeft", frame);
      await step("Shift+ArrowRight", 12 + framesPerSecond);
      await step("Shift+ArrowLeft", 12);
      for (const tenth of [5, 9, 3]) await step(`Shift+${tenth}`, (FRAMES * tenth) / 10);
      await step("End", FRAMES - 1);
      for (let frame = FRAMES - 2; frame >= FRAMES - 12; frame -= 1) await step(",", frame);
      await step("Home", 0);
    },
  );

test("a seek to another segment works while the init segment is loading", async ({ page, node, api }) => {
  const video = await uploadNumbered(node, api, "25/1", 2 * FRAMES, { times: 0.5 });
  let release = () => undefined;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  await page.route(/\.(mp4|m4s)/, (route) => released.then(() => route.continue()));
  await page.goto(`/videos/${video.id}`);
  await expect(page.locator(".seek")).toBeAttached();

  await Promise.all([page.waitForRequest(/\/000002-\w+\.m4s/), page.keyboard.press("End")]);
  // The player aborts the init segment, and requests it again.
  await Promise.all([page.waitForRequest(/\/init-/), page.keyboard.press("Home")]);
  release();

  await pollVideo(page, "readyState").toBeGreaterThanOrEqual(2);
  await poll(() => page.evaluate(paintedNumber, SHAPE)).toBe(0);
});

test.describe("with several renditions", () => {
  test.use({ seed: "ladder" });

  test("shows the right frames while switching between a copied and an encoded rendition", async ({
    page,
    node,
    api,
  }) => {
    const video = await uploadNumbered(node, api, "25/1", FRAMES, { times: 0.5, keys: 45 });
    const [copied, encoded] = video.renditions;
    expect([copied.copy, encoded.copy], video.encoded_because ?? undefined).toEqual([true, false]);
    await openVideo(page, video);

    await page.evaluate(`globalThis.paintedNumber = ${paintedNumber}`);
    const frames = await page.locator("video").evaluateHandle((media, shape) => {
      const frames = [];
      const record = () => {
        media.requestVideoFrameCallback(record);
        if (media.readyState < media.HAVE_CURRENT_DATA) return;
        // The image and its timestamp come from one object, so they match however late this callback is.
        const frame = new VideoFrame(media);
        const due = Math.round(frame.timestamp / 40_000);
        frames.push({ painted: globalThis.paintedNumber(shape, frame), due, width: frame.displayWidth });
        frame.close();
      };
      media.requestVideoFrameCallback(record);
      media.loop = true;
      return frames;
    }, SHAPE);

    for (const { name, resolution } of [copied, encoded, copied, encoded]) {
      await button(page, /^Quality/).click();
      await page.getByRole("menuitemradio", { name, exact: true }).click();
      await page.$eval("video", (media) => media.play());
      const count = (all, width) => all.length - 1 - all.findLastIndex((frame) => frame.width !== width);
      await poll(() => frames.evaluate(count, resolution.width), `frames of ${name}`).toBeGreaterThan(25);
    }
    expect((await frames.jsonValue()).filter(({ painted, due }) => painted !== due)).toEqual([]);
  });
});
