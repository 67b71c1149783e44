import { join } from "node:path";
import { expectAccessible } from "../support/accessibility.mjs";
import {
  addAmberLut,
  amber,
  expectTransformed,
  haveSameColours,
  paintedCanvas,
  sampleColours,
  showColourChart,
  transformOf,
} from "../support/colours.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink, openLink } from "../support/guest.mjs";
import { makeCube, makeStripes } from "../support/media.mjs";
import { playable, shownFrame } from "../support/page.mjs";
import {
  button,
  download,
  dropFiles,
  enter,
  expectFrame,
  expectText,
  menuItem,
  nextPaint,
  openLibrary,
  openVideo,
  pollVideo,
  press,
} from "../support/ui.mjs";

// Without a GPU, the cost of a frame grows with the size of the window.
test.use({ viewport: { width: 1100, height: 700 } });

const canvas = (page) => page.locator("canvas.look");
const option = (page, name) => page.getByRole("menuitemradio", { name, exact: true });
const card = (page, video) => page.locator("a.card, a.row").filter({ hasText: video.filename });

async function openLutMenu(page) {
  await button(page, "Choose LUT").press("Enter");
  await expect(page.getByRole("menu", { name: "LUT" })).toBeVisible();
}

/** Chooses a LUT. Users who can edit also choose the `scope` that it applies to. */
async function chooseLut(page, name, scope) {
  await openLutMenu(page);
  await option(page, name).press("Enter");
  if (scope) await option(page, scope).press("Enter");
  await expect(page.getByRole("menu")).toHaveCount(0);
}

/**
 * Holds back `readyState` and `seeked` until the frame callbacks of the next seek have run. Chromium does this by itself
 * in a few seeks out of a hundred. Runs in the page.
 */
function presentBeforeSeekEnds(video) {
  Object.defineProperty(video, "readyState", { value: video.HAVE_METADATA, configurable: true });
  const presented = new Promise((resolve) => video.requestVideoFrameCallback(() => setTimeout(resolve)));
  const delay = async (event) => {
    event.stopPropagation();
    await presented;
    delete video.readyState;
    video.dispatchEvent(new Event("seeked"));
  };
  addEventListener("seeked", delay, { capture: true, once: true });
}

test("log footage is shown through its colour transform", { tag: "@long" }, async ({ page, api, videos }) => {
  const logC3 = await transformOf(api, "logc3");
  await page.addInitScript(() => {
    globalThis.draws = 0;
    const { drawArrays } = WebGL2RenderingContext.prototype;
    WebGL2RenderingContext.prototype.drawArrays = function (...args) {
      globalThis.draws += 1;
      drawArrays.apply(this, args);
    };
  });
  const draws = () => page.evaluate(() => globalThis.draws);
  const video = page.locator("video");
  const seek = async (frame) => {
    await press(page, "t");
    await enter(page, `+${frame - (await shownFrame(page))}`);
    await expectFrame(page, frame);
    await pollVideo(page, "seeking").toBe(false);
  };

  // Both videos have the same frames.
  await openVideo(page, videos.silent);
  await expect(button(page, /^LUT: /)).toHaveCount(0);
  const originals = new Map();
  for (const frame of [20, 21, 160]) {
    await seek(frame);
    originals.set(frame, await sampleColours(video));
  }
  expect(await draws()).toBe(0);

  await openVideo(page, videos.log);
  await expect(button(page, /^LUT: /)).toHaveAttribute("aria-pressed", "true");
  for (const [frame, original] of originals) {
    await seek(frame);
    await expectTransformed(video, original, logC3);
  }

  const before = await draws();
  expect(haveSameColours(await sampleColours(video), originals.get(160))).toBe(false);
  expect(await draws(), "a paused frame is not drawn again").toBe(before);
  await press(page, "d");
  await poll(async () => haveSameColours(await sampleColours(video), originals.get(160))).toBe(true);
  await press(page, "Home");
  await expectFrame(page, 0);
  await press(page, "l");
  await poll(() => shownFrame(page)).toBeGreaterThan(5);
  expect(await draws(), "nothing is drawn while the transform is off").toBe(before);
  await press(page, "d");
  await poll(draws).toBeGreaterThan(before + 5);
  await press(page, "k");

  await test.step("the poster has the transform too", async () => {
    await showColourChart(page);
    await page.goto(`/videos/${videos.log.id}`);
    await expect(canvas(page)).toBeVisible();
    await page.locator(".player-start").evaluate((start) => start.remove());
    await canvas(page).evaluate((element) => element.style.setProperty("opacity", "0"));
    const original = await sampleColours(video);
    await canvas(page).evaluate((element) => element.style.removeProperty("opacity"));
    await expectTransformed(video, original, logC3);
  });
});

test("both players apply a curve to the recorded values", { tag: "@long" }, async ({ page, api, node }) => {
  // Sony's code values for reflectances of 0, 2, 18 and 90 %.
  const sLog3 = { look: "s-log3", lumas: [95, 210, 420, 598], chroma: [512, 512] };
  const greys = [0, 23, 104, 193].map((level) => [level, level, level]);
  const orange = (await transformOf(api, "apple-log"))([0.55, 0.42, 0.35]).map((level) => 255 * level);
  const appleLog = { look: "apple-log", lumas: [458], chroma: [464, 573] };
  const cases = [
    { ...sLog3, tags: "range=tv:colorspace=bt709", expected: greys },
    { ...sLog3, tags: "range=pc:colorspace=bt709", expected: greys },
    { ...appleLog, tags: "color_primaries=bt2020:colorspace=bt2020nc", expected: [orange] },
  ];

  for (const [number, { look, lumas, chroma, tags, expected }] of cases.entries()) {
    const file = await makeStripes(join(node.folder, `log${number}.mp4`), lumas, chroma, tags);
    const video = await api.waitForVideo(await api.upload(file));
    await api.put(`/videos/${video.id}/look`, { look });
    const { url } = await createLink(api, [video]);

    for (const open of [() => openVideo(page, video), () => openLink(page, url)]) {
      await open();
      await press(page, "ArrowRight");
      await expect(canvas(page)).toBeVisible();
      const errors = async () => {
        const samples = await sampleColours(canvas(page));
        const found = expected.map((_, stripe) => samples[4 + 10 * stripe].colour);
        return found.flat().map((value, at) => Math.abs(value - expected.flat()[at]));
      };
      await poll(async () => Math.max(...(await errors())), `${look}, ${tags}`).toBeLessThanOrEqual(4);
    }
  }
});

test("the canvas shows a frame that is presented before its seek ends", async ({ page, videos }) => {
  await page.addInitScript(() => {
    const { texImage2D } = WebGL2RenderingContext.prototype;
    WebGL2RenderingContext.prototype.texImage2D = function (...args) {
      texImage2D.apply(this, args);
      if (!(args.at(-1) instanceof HTMLVideoElement)) return;
      const frame = new VideoFrame(args.at(-1));
      globalThis.drawnFrame = Math.round((frame.timestamp * 25) / 1e6);
      frame.close();
    };
  });
  const drawnFrame = () => poll(() => page.evaluate(() => globalThis.drawnFrame), "the frame on the canvas");
  await openVideo(page, videos.log);
  await press(page, "ArrowRight");
  await drawnFrame().toBe(1);

  await page.$eval("video", presentBeforeSeekEnds);
  await press(page, "ArrowRight");
  await drawnFrame().toBe(2);

  await page.$eval("video", presentBeforeSeekEnds);
  await press(page, "t");
  await enter(page, "+158");
  await drawnFrame().toBe(160);
});

test("an editor chooses a LUT for a video, a camera and a project", async ({ page, api, videos }) => {
  const hash = await addAmberLut(api);
  const chosen = ({ id }) => poll(async () => (await api.get(`/videos/${id}`)).look);
  await openVideo(page, videos.silent);
  await press(page, "d");
  await expectText(page, "This video has no LUT.");

  await test.step("a LUT is previewed until its scope is chosen", async () => {
    await openLutMenu(page);
    await expect(option(page, "V-Log")).toBeVisible();
    await expectAccessible(page, "LUT menu");
    await option(page, "V-Log").press("Enter");
    await expect(canvas(page)).toBeVisible();
    await expect(option(page, "This video")).toBeVisible();
    await expectAccessible(page, "scope menu");
    await press(page, "ArrowLeft");
    await expect(canvas(page)).toHaveCount(0);
    await press(page, "Escape");
    await chosen(videos.silent).toBeNull();
  });

  await chooseLut(page, "V-Log", "This video");
  await chosen(videos.silent).toEqual({ look: "v-log", chosen_for: "video" });
  await expect(button(page, "LUT: V-Log")).toBeVisible();
  await chosen(videos.sameCamera).toBeNull();

  await test.step("closed captions are shown above the canvas", async () => {
    await press(page, "Shift+3");
    await page.$eval("video", (video) => {
      const track = video.addTextTrack("captions", "English", "en");
      track.addCue(new VTTCue(0, 8, "Where is the harbour?"));
      track.mode = "showing";
    });
    await expectText(page, "Where is the harbour?");
    await press(page, "d");
    await expect(page.getByText("Where is the harbour?")).toHaveCount(0);
  });

  await chooseLut(page, "Amber", /^All videos from /);
  for (const video of [videos.silent, videos.sameCamera])
    await chosen(video).toEqual({ look: hash, chosen_for: "camera" });
  await openVideo(page, videos.sameCamera);
  await expect(button(page, "LUT: Amber")).toBeVisible();
  await openLutMenu(page);
  await expectText(page, /^Applies to: All videos from /);
  const { name } = await download(page, () => menuItem(page, "Download as .cube").press("Enter"));
  expect(name).toMatch(/\.cube$/);

  await chooseLut(page, "Off", /project/);
  await expectText(page, /^This video keeps its LUT/);
  await openLutMenu(page);
  await menuItem(page, "Reset").press("Enter");
  await chosen(videos.sameCamera).toMatchObject({ chosen_for: "project" });
  await expect(canvas(page)).toHaveCount(0);

  await test.step("upload a LUT", async () => {
    await openLutMenu(page);
    const chooser = page.waitForEvent("filechooser");
    await menuItem(page, /^Upload LUT/).press("Enter");
    const buffer = Buffer.from(makeCube((colour) => amber(colour).reverse()));
    await (await chooser).setFiles({ name: "Night.cube", mimeType: "text/plain", buffer });
    await option(page, "This video").press("Enter");
    await expect(button(page, "LUT: Night")).toBeVisible();
  });

  await test.step("a dropped grade is applied before the LUT", async () => {
    // The play button and notifications would cover the sampled image.
    await openVideo(page, videos.sameCamera);
    await press(page, "t");
    await enter(page, "+20");
    await expectFrame(page, 20);
    await pollVideo(page, "seeking").toBe(false);
    await expect(canvas(page)).toBeVisible();
    await press(page, "d");
    await expect(canvas(page)).toBeHidden();
    const original = await sampleColours(page.locator("video"));
    const sop = "<Slope>0.8 0.7 1</Slope><Offset>0.1 0 -0.1</Offset><Power>1 1.5 1</Power>";
    const nodes = `<SOPNode>${sop}</SOPNode><SatNode><Saturation>0.5</Saturation></SatNode>`;
    await dropFiles(page, [["a.cc", `<ColorCorrection>${nodes}</ColorCorrection>`]]);
    await expect(button(page, "LUT: CDL + Night")).toBeVisible();
    await expectTransformed(page.locator("video"), original, ([r, g, b]) => {
      const rgb = [0.8 * r + 0.1, (0.7 * g) ** 1.5, b - 0.1];
      const luma = 0.2126 * rgb[0] + 0.7152 * rgb[1] + 0.0722 * rgb[2];
      return amber(rgb.map((level) => Math.max(0, (level + luma) / 2))).reverse();
    });
    await page.getByRole("tab", { name: "Info" }).click();
    await expectText(page, "0.8 0.7 1");
    await button(page, "Remove grade").click();
    await expect(button(page, "LUT: Night")).toBeVisible();
  });
});

test.describe("with users", () => {
  test.use({ seed: "team" });

  test(
    "a reviewer's LUT applies only in that browser, until the team chooses one",
    { tag: "@long" },
    async ({ newPage, node, api, videos }) => {
      const page = await newPage({ session: node.seed.sessions.kim });
      await openVideo(page, videos.silent);
      await chooseLut(page, "V-Log");
      await expect(canvas(page)).toBeVisible();
      await page.reload();
      await playable(page);
      await expect(canvas(page)).toBeVisible();
      await openLutMenu(page);
      await expectText(page, /^Your choice here applies only to you/);
      await press(page, "Escape");
      expect((await api.get(`/videos/${videos.silent.id}`)).look).toBeNull();

      // The page has already loaded the list of LUTs, which lacks this one.
      const look = await addAmberLut(api);
      await api.put(`/videos/${videos.silent.id}/look`, { look });
      await expect(button(page, "LUT: Amber")).toBeVisible();
    },
  );
});

test(
  "falls back to the original colours and says why",
  { tag: "@long" },
  async ({ page, api, videos, errors }) => {
    errors.allow(/503/);
    await addAmberLut(api);
    const expectFallback = async (reason) => {
      await expect(canvas(page)).toBeHidden();
      await openLutMenu(page);
      await expectText(page, reason);
      await press(page, "Escape");
    };
    await openVideo(page, videos.log);
    await expect(canvas(page)).toBeVisible();

    const extension = await canvas(page).evaluateHandle((element) =>
      element.getContext("webgl2").getExtension("WEBGL_lose_context"),
    );
    await extension.evaluate((extension) => extension.loseContext());
    await expect(button(page, /^LUT: /)).toBeDisabled();
    await expectFallback(/^The GPU stopped/);
    await extension.evaluate((extension) => extension.restoreContext());
    await expect(canvas(page)).toBeVisible();
    await expect(button(page, /^LUT: /)).toBeEnabled();

    await page.route("**/api/v1/luts/*", (route) => route.fulfill({ status: 503 }));
    await chooseLut(page, "Amber", "This video");
    await expectFallback(/^The LUT could not be loaded/);
    await page.unroute("**/api/v1/luts/*");
    await press(page, "d", "d");
    await expect(canvas(page)).toBeVisible();

    await page.addInitScript(() => {
      HTMLCanvasElement.prototype.getContext = () => null;
    });
    await page.reload();
    await playable(page);
    await expectFallback(/^This browser can’t apply LUTs/);
  },
);

test(
  "posters and scrubbing previews share one WebGL context",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await page.emulateMedia({ reducedMotion: "no-preference" });
    const logC3 = await transformOf(api, "logc3");
    await page.addInitScript(() => {
      globalThis.contexts = new Set();
      const { getContext } = HTMLCanvasElement.prototype;
      HTMLCanvasElement.prototype.getContext = function (kind, ...args) {
        if (kind === "webgl2") globalThis.contexts.add(this);
        return getContext.call(this, kind, ...args);
      };
    });
    await page.setViewportSize({ width: 1440, height: 900 });
    await showColourChart(page);
    await openLibrary(page);
    const original = await sampleColours(card(page, videos.silent).locator("img"));
    await expectTransformed(await paintedCanvas(card(page, videos.log)), original, logC3);

    await card(page, videos.log).hover();
    const preview = page.locator(".scrub");
    await paintedCanvas(preview);
    await preview.locator("canvas").evaluate((element) => element.style.setProperty("opacity", "0"));
    const originalPreview = await sampleColours(preview);
    await preview.locator("canvas").evaluate((element) => element.style.removeProperty("opacity"));
    await expectTransformed(preview, originalPreview, logC3);

    await button(page, "List").click();
    await paintedCanvas(page.locator("a.row", { hasText: videos.log.filename }));
    expect(await page.evaluate(() => globalThis.contexts.size)).toBe(1);
  },
);

test("posters keep their original colours without WebGL 2", { tag: "@long" }, async ({ page, videos }) => {
  await page.addInitScript(() => {
    const { getContext } = HTMLCanvasElement.prototype;
    HTMLCanvasElement.prototype.getContext = function (kind, ...args) {
      if (kind !== "webgl2") return getContext.call(this, kind, ...args);
      globalThis.wasRefused = true;
      return null;
    };
  });
  await openLibrary(page, "?q=Trailer");
  await page.waitForFunction(() => globalThis.wasRefused);
  await nextPaint(page);
  const poster = card(page, videos.log);
  const shown = await sampleColours(poster.locator("img"));
  await poster.locator("canvas").evaluate((element) => element.remove());
  expect(haveSameColours(shown, await sampleColours(poster.locator("img")))).toBe(true);
});
