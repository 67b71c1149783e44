// Playback of segments that are rendered when they are requested. Each frame has its number painted into it.

import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink, giveName, openLink } from "../support/guest.mjs";
import { makeLoop } from "../support/media.mjs";
import { makeNumbered, paintedNumber, SHAPE } from "../support/numbered.mjs";
import { playable, shownFrame } from "../support/page.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import {
  button,
  chooseFromMenu,
  comment,
  enter,
  expectText,
  holdRequests,
  openVideo,
  pollVideo,
  press,
} from "../support/ui.mjs";

/** Twenty minutes at 25 frames per second. The painted numbers repeat after `LOOP` frames. */
const FRAMES = 30_000;
const LOOP = 251;
const SEGMENT = /\/part-\d+\.m4s$/;

test.use({ viewport: { width: 1100, height: 700 } });

const painted = (page) => page.evaluate(paintedNumber, SHAPE);
const rendering = (page) => page.getByText("Rendering this part…");

function expectExactFrame(page, frame, number = frame) {
  const read = async () => ({ shown: await shownFrame(page), painted: await painted(page) });
  return poll(read, `frame ${frame}`).toEqual({ shown: frame, painted: number });
}

/** Collects the numbers of the on-demand video segments that the page requests. */
function watchSegments(page) {
  const numbers = [];
  page.on("request", (request) => {
    const number = /\/\d+p\/part-(\d+)\.m4s$/.exec(request.url())?.[1];
    if (number) numbers.push(Number(number));
  });
  return numbers;
}

async function chooseQuality(page, name) {
  await button(page, /^Quality/).click();
  await page.getByRole("menuitemradio", { name, exact: true }).click();
}

test.describe("a video that is still rendering", () => {
  test.use({ seed: "slow" });

  async function uploadLongVideo(node, api) {
    const loop = join(node.folder, "loop.mp4");
    await makeNumbered(loop, "25/1", LOOP, { bframes: 0, keys: 250 });
    const id = await api.upload(await makeLoop(join(node.folder, "long.mp4"), loop, FRAMES / 25));
    await poll(() => api.get(`/videos/${id}`)).toMatchObject({ seekable: true, duration_frames: FRAMES });
    return { id };
  }

  test("shows any frame, and takes a comment there", { tag: "@long" }, async ({ page, node, api }) => {
    const video = await uploadLongVideo(node, api);
    const segments = watchSegments(page);

    await test.step("a deep link loads only the segments at its frame", async () => {
      await page.goto(`/videos/${video.id}?frame=25010`);
      await expectExactFrame(page, 25_010, 25_010 % LOOP);
      // A segment has 50 frames.
      expect(segments[0]).toBe(500);
      expect(Math.max(...segments)).toBeLessThanOrEqual(502);
    });

    await test.step("a slow seek says why, and a later seek doesn't wait for it", async () => {
      const release = await holdRequests(page, SEGMENT, (request) => request.url().includes("part-000300"));
      await press(page, "Shift+5");
      await expect(rendering(page)).toBeVisible();
      await press(page, "9");
      await expectExactFrame(page, 27_000, 27_000 % LOOP);
      await expect(rendering(page)).toBeHidden();
      release();
      await press(page, "ArrowLeft");
      await expectExactFrame(page, 26_999, 26_999 % LOOP);
    });

    await press(page, "m");
    await page.keyboard.type("Boom in shot");
    await page.getByRole("textbox", { name: "Your name" }).fill("Ruth");
    await press(page, "Enter");
    await expect(comment(page, "Boom in shot")).toBeVisible();
    const [marker] = await api.list(`/videos/${video.id}/markers`);
    expect(marker).toMatchObject({ in_frame: 26_999 });

    await test.step("a link to the comment starts at its frame", async () => {
      await page.goto("about:blank");
      segments.length = 0;
      await page.goto(`/videos/${video.id}?comment=${marker.id}`);
      await expectExactFrame(page, 26_999, 26_999 % LOOP);
      expect(segments[0]).toBe(539);
    });

    await test.step("a guest seeks and comments, also in a subclip", async () => {
      const expectPosition = async (frame, timecode) => {
        await poll(() => painted(page), `frame ${frame}`).toBe(frame % LOOP);
        await expect(page.getByRole("slider", { name: "Position" })).toHaveAttribute(
          "aria-valuetext",
          timecode,
        );
      };

      await openLink(page, (await createLink(api, [video])).url);
      await press(page, "8");
      await expectPosition(24_000, "00:16:00:00");
      await press(page, "m");
      await enter(page, "Too dark");
      await giveName(page, "Ann");
      await poll(() => api.list(`/videos/${video.id}/markers`)).toMatchObject([
        { in_frame: 24_000 },
        { in_frame: 26_999 },
      ]);

      const clip = await api.post(`/videos/${video.id}/clips`, {
        name: "Late",
        in_frame: 20_070,
        out_frame: 20_170,
      });
      const whole = { items: [{ clip: clip.id }], restrict_subclips: false };
      await openLink(page, (await createLink(api, [], whole)).url);
      await press(page, "Shift+5");
      await expectPosition(20_120, "00:13:24:20");
    });
    expect(await api.get(`/videos/${video.id}`)).toMatchObject({ status: "rendering" });
  });
});

test.describe("a lazy video", () => {
  test.use({ seed: "lazy" });

  // A node that has just started lists the larger renditions once it has tested its encoder.
  test.beforeEach(async ({ node, videos }) => {
    const playlist = async () => (await fetch(new URL(videos.main.hls_url, node.url))).text();
    await poll(playlist).toContain("180p");
  });

  test(
    "plays its top rendition, and keeps the frame when all renditions are rendered",
    { tag: "@long" },
    async ({ page, api, videos, errors }) => {
      // The old generation can be retired before the page has heard of the new one.
      errors.allow(/404.*\/hls\//);
      await openVideo(page, videos.main);
      await chooseQuality(page, "180p");
      await press(page, "7", "ArrowRight");
      await expectExactFrame(page, 351);
      await pollVideo(page, "videoHeight").toBe(180);

      await page.getByRole("tab", { name: "Info" }).click();
      await page.getByText("Storage and jobs").click();
      const marked = page.getByRole("listitem").filter({ hasText: "rendered when watched" });
      await expect(marked).toHaveText([/^180p/, /^144p/]);
      const reloaded = page.waitForRequest(/master\.m3u8$/);
      await chooseFromMenu(page, "More actions", /^Render all renditions/);
      await expectText(page, "Rendering all renditions.");
      const request = await reloaded;
      expect(request.url()).toContain((await api.get(`/videos/${videos.main.id}`)).generation);
      await expect(marked).toHaveCount(0);
      await playable(page);
      await expectExactFrame(page, 351);
    },
  );

  test("switches down if a rendition can't be rendered", async ({ page, api, videos, errors }) => {
    errors.allow(/503.*\/hls\//);
    // The playlist lists the larger renditions only while a node can render them.
    const release = await holdRequests(page, SEGMENT);
    const listed = page.waitForResponse(/master\.m3u8$/);
    const opened = openVideo(page, videos.main);
    await listed;
    await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
    release();
    await opened;
    const refused = page.waitForResponse((response) => /180p\/part/.test(response.url()) && !response.ok());
    await chooseQuality(page, "180p");
    await press(page, "7");
    expect((await refused).status()).toBe(503);
    await expectExactFrame(page, 350);
    await pollVideo(page, "videoHeight").toBe(90);
    await expect(button(page, /^Quality/)).toHaveText("90p");

    await test.step("later seeks finish, also on a slow network", async () => {
      await page.route(SEGMENT, (route) => setTimeout(300).then(() => route.fallback()));
      await press(page, "9");
      await expectExactFrame(page, 450);
    });
    await expect(page.locator(".player-problem")).toBeHidden();
  });

  test("shows why no rendition can be rendered, and recovers", async ({ page, api, videos, errors }) => {
    errors.allow(/503.*\/hls\//);
    await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
    await api.post(`/videos/${videos.main.id}/render`, { missing: false });
    await page.goto(`/videos/${videos.main.id}?frame=400`);
    await expect(page.locator(".player-problem")).toContainText(
      "This part of the video can't be rendered now.",
    );
    await api.post(`/nodes/${NODE_NAME}/drain`, { draining: false });
    await expectExactFrame(page, 400);
    await expect(page.locator(".player-problem")).toBeHidden();
  });
});
