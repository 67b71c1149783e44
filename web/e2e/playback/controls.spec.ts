import { expectAccessible } from "../support/accessibility.mjs";
import { CLIPBOARD, expect, poll, test } from "../support/fixtures.mjs";
import { shownFrame } from "../support/page.mjs";
import {
  button,
  chooseFromMenu,
  enter,
  expectFrame,
  expectText,
  heading,
  openLibrary,
  openVideo,
  pollVideo,
  press,
  tabTo,
} from "../support/ui.mjs";

test("J, K and L shuttle the video, and shortcuts can be limited", async ({ page, videos }) => {
  await openVideo(page, videos.main);
  const speed = poll(() => page.$eval("video", (video) => (video.paused ? 0 : video.playbackRate)));
  for (const [key, expected] of [
    ["l", 1],
    ["l", 2],
    ["k", 0],
  ]) {
    await press(page, key);
    await speed.toBe(expected);
  }

  await press(page, "Shift+5");
  await expectFrame(page, 100);
  await pollVideo(page, "seeking").toBe(false);
  await press(page, "j");
  await poll(() => shownFrame(page)).toBeLessThan(95);
  await press(page, "k");

  await page.keyboard.down("k");
  await page.keyboard.down("l");
  await speed.toBe(0.25);
  await page.keyboard.up("l");
  await speed.toBe(0);
  await page.keyboard.up("k");

  const volume = page.getByRole("slider", { name: "Volume" });
  const before = Number(await volume.inputValue());
  await volume.hover();
  await page.mouse.wheel(0, 120);
  await expect(volume).toHaveValue(String(before - 5));

  await test.step("single-key shortcuts can be limited to the focused player (WCAG 2.1.4)", async () => {
    await press(page, "Home");
    const dialog = page.getByRole("dialog", { name: "Keyboard shortcuts" });
    await press(page, "?");
    await dialog.getByRole("checkbox").uncheck();
    await press(page, "Escape");
    await expect(dialog).toHaveCount(0);

    await page.getByRole("link", { name: "Library", exact: true }).focus();
    await press(page, "o");
    await page.getByRole("slider", { name: "Position" }).press("i");
    await expect(page.getByTestId("mark-in")).toHaveText("01:00:00:00");
    await expect(page.getByTestId("mark-out")).toHaveText("–");
  });
});

test(
  "Space plays after a click on a control, but activates a control reached by Tab",
  { tag: "@long" },
  async ({ page, videos }) => {
    await openVideo(page, videos.main);
    for (const name of ["Next frame", "Mute"]) {
      await button(page, name).click();
      await press(page, "Space");
      await pollVideo(page, "paused").toBe(false);
      await press(page, "Space");
      await pollVideo(page, "paused").toBe(true);
    }
    await pollVideo(page, "muted").toBe(true);

    await button(page, "Next frame").focus();
    await tabTo(page, "Unmute");
    await press(page, "Space");
    await pollVideo(page, "muted").toBe(false);
    await pollVideo(page, "paused").toBe(true);
  },
);

test(
  "goes to a typed timecode and rejects one outside the video",
  { tag: "@long" },
  async ({ page, videos }) => {
    await openVideo(page, videos.main);
    await press(page, "t");
    await enter(page, "+7");
    await expectFrame(page, 7);
    await press(page, "t");
    await enter(page, "99:00:00:00");
    await expect(page.getByLabel(/^Timecode/)).toHaveAttribute("aria-invalid", "true");
    await expectText(page, /^Enter a timecode between 01:00:00:00 and/);
  },
);

test(
  "steps through search results and returns to the same scroll position",
  { tag: "@long" },
  async ({ page, api }) => {
    const query = "?q=mov&sort=filename";
    const items = await api.list(`/videos${query}`);
    const expectOpen = (index) => expect(heading(page, items[index].filename)).toBeVisible();
    await openLibrary(page, query);
    await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
    const card = page.locator("a.card", { hasText: items[20].filename });
    await card.hover();
    const scrolled = await page.evaluate(() => scrollY);
    expect(scrolled).toBeGreaterThan(0);
    await card.click();
    await expectOpen(20);

    await button(page, "Next video").click();
    await expectOpen(21);
    await press(page, "Shift+N");
    await expectOpen(22);
    await press(page, "Shift+B");
    await expectOpen(21);
    await page.reload();
    await expectOpen(21);
    await button(page, "Previous video").click();
    await expectOpen(20);

    await page.goBack();
    await expect(page).toHaveURL(`/${query}`);
    await poll(async () => Math.abs((await page.evaluate(() => scrollY)) - scrolled)).toBeLessThan(3);
  },
);

test("solos and mutes audio tracks", { tag: "@long" }, async ({ page, videos }) => {
  // Taps the audio that the mixer sends to the speakers.
  await page.addInitScript(() => {
    const { connect } = AudioNode.prototype;
    AudioNode.prototype.connect = function (target, ...rest) {
      if (target === this.context.destination) {
        globalThis.analyser = new AnalyserNode(this.context, { fftSize: 2048 });
        connect.call(this, globalThis.analyser);
      }
      return connect.call(this, target, ...rest);
    };
  });
  const isMixerAudible = poll(() =>
    page.evaluate(() => {
      const samples = new Float32Array(2048);
      globalThis.analyser?.getFloatTimeDomainData(samples);
      return samples.some((sample) => Math.abs(sample) > 0.001);
    }),
  );
  await openVideo(page, videos.multitrack);
  const summary = button(page, /^Audio tracks/);
  await expect(summary).toContainText("Mix");
  await press(page, "a");
  const tracks = page.getByRole("list", { name: "Audio tracks" });
  await expect(tracks.locator(".track-name")).toHaveText(["Boom", "Lav 1", "Lav 2"]);

  await press(page, "p");
  await pollVideo(page, "paused").toBe(false);
  await button(tracks, "Solo Boom").click();
  await expect(summary).toContainText("Boom");
  expect(await page.evaluate(() => "analyser" in globalThis), "one track needs no mixer").toBe(false);

  await button(tracks, "Solo Lav 2").click();
  await expect(summary).toContainText("2 tracks");
  await isMixerAudible.toBe(true);
  await pollVideo(page, "muted").toBe(true);
  for (const [key, expected] of [
    ["v", false],
    ["v", true],
    ["k", false],
  ]) {
    await press(page, key);
    await isMixerAudible.toBe(expected);
  }

  await button(tracks, "Solo Boom").click();
  await button(tracks, "Solo Lav 2").click();
  await expect(summary).toContainText("Mix");
  await pollVideo(page, "muted").toBe(false);

  await button(tracks, "Left only").click();
  await pollVideo(page, "muted").toBe(true);
  // The loop is still on, so P would only turn it off.
  await press(page, "l");
  await isMixerAudible.toBe(true);
  await summary.click();
  await pollVideo(page, "muted").toBe(false);
});

test("a video opened by URL has its controls, and Info folds storage away", async ({ page, videos }) => {
  await page.goto(`/videos/${videos.main.id}`);
  await expect(button(page, /^Quality/)).toBeVisible();
  await expectText(page, /^1 of \d+$/);
  await press(page, "a");
  await expect(button(page, "Right only")).toBeVisible();

  await page.getByRole("tab", { name: "Subclips" }).click();
  await press(page, "i");
  await expect(page.getByRole("combobox", { name: "Format" })).toHaveCount(0);
  await page.getByRole("checkbox", { name: "Render" }).check();
  await expect(page.getByRole("combobox", { name: "Format" })).toHaveValue("original");

  await page.getByRole("tab", { name: "Info" }).click();
  await expect(page.locator(".info-more .chip-warn")).toHaveText("Only 1 copy");
  await expect(page.getByRole("group", { name: "Rating" })).toHaveCount(1);
  await expect(page.getByText("BLAKE3")).toHaveCount(0);
  await page.getByText("Storage and jobs").click();
  await expectText(page, "BLAKE3");
});

test("changes the audio track that plays by default", async ({ page, api, videos, errors }) => {
  // The player can still request the replaced generation.
  errors.allow(/404.*\/hls\//);
  const selection = async () => (await api.get(`/videos/${videos.multitrack.id}`)).audio_selection;
  await openVideo(page, videos.multitrack);
  await page.getByRole("tab", { name: "Info" }).click();
  const section = page.getByRole("region", { name: "Audio playback" });
  await button(section, "Change audio tracks").click();
  await page.getByRole("checkbox", { name: "Track 2 (Lav 1)" }).check();
  await expectAccessible(page);
  await button(page.getByRole("dialog"), "Save").click();
  await expect(page.getByRole("dialog")).toBeHidden();
  await expect(section.getByText("Track 2 (Lav 1)", { exact: true })).toBeVisible();
  await poll(selection).toMatchObject({ default_tracks: [1], status: "applied" });
  await expect(button(page, /^Audio tracks/)).toContainText("Lav 1");
});

test.describe("with the clipboard", () => {
  test.use(CLIPBOARD);

  test(
    "copied links open at their frame, range, subclip or comment",
    { tag: "@long" },
    async ({ page, api, videos }) => {
      const { id } = videos.main;
      const clip = await api.post(`/videos/${id}/clips`, { name: "Crane", in_frame: 52, out_frame: 124 });
      const comment = await api.post(`/videos/${id}/markers`, { in_frame: 35, text: "Boom in shot" });
      const copiedLink = async (target) => {
        await expectText(page, `Link to ${target} copied.`);
        return page.evaluate(() => navigator.clipboard.readText());
      };
      const expectToOpenAt = async (url, frame) => {
        await page.goto("about:blank");
        await page.goto(url);
        await expectFrame(page, frame);
        await pollVideo(page, "readyState").toBeGreaterThanOrEqual(2);
      };

      await openVideo(page, videos.main);
      await press(page, "Home", ...Array(7).fill("ArrowRight"));
      await expect(page).toHaveURL(`/videos/${id}?frame=7`);
      await press(page, "c");
      const frameLink = await copiedLink("this frame");
      await press(page, "Shift+2", "i", "Shift+ArrowRight", "o", "c");
      const rangeLink = await copiedLink("the marked range");
      await page.getByRole("tab", { name: "Subclips" }).click();
      await chooseFromMenu(page, "Actions for Crane", "Copy link");
      const clipLink = await copiedLink("the subclip");
      await page.getByRole("tab", { name: "Comments" }).click();
      await button(page, "Copy link to Boom in shot").click();
      const commentLink = await copiedLink("the comment");

      await expectToOpenAt(commentLink, 35);
      await expect(page).toHaveURL(`/videos/${id}?comment=${comment.id}`);
      await press(page, "Home");
      await expect(page).toHaveURL(`/videos/${id}`);
      await expectToOpenAt(frameLink, 7);
      await expectToOpenAt(rangeLink, 40);
      await expect(page.getByTestId("mark-out")).toHaveText("01:00:02:15");
      await expectToOpenAt(clipLink, 52);
      expect(clipLink).toContain(`clip=${clip.id}`);

      await api.delete(`/markers/${comment.id}`);
      await page.goto(commentLink);
      await expectText(page, "The linked comment has been deleted.");
    },
  );
});

test.describe("on a tablet", () => {
  test.use({ hasTouch: true, viewport: { width: 1024, height: 768 } });

  test(
    "one finger scrubs, two fingers zoom and a tap plays",
    { tag: "@long" },
    async ({ page, context, api, videos }) => {
      await api.post(`/videos/${videos.main.id}/clips`, { name: "One", in_frame: 90, out_frame: 110 });
      await openVideo(page, videos.main);
      const timeline = await page.locator(".timeline").boundingBox();
      const session = await context.newCDPSession(page);
      const touch = (type, ...shares) =>
        session.send("Input.dispatchTouchEvent", {
          type,
          touchPoints: shares.map((share, id) => ({
            id,
            x: timeline.x + timeline.width * share,
            y: timeline.y + 40,
          })),
        });

      await touch("touchStart", 0.2);
      await touch("touchMove", 0.4);
      await touch("touchMove", 0.6);
      await touch("touchEnd");
      await poll(async () => Math.abs((await shownFrame(page)) - 120)).toBeLessThanOrEqual(1);

      const clipWidth = () => page.locator(".timeline-clip").evaluate((clip) => clip.clientWidth);
      const before = await clipWidth();
      await touch("touchStart", 0.45, 0.55);
      for (const spread of [0.1, 0.15, 0.2]) await touch("touchMove", 0.5 - spread, 0.5 + spread);
      await touch("touchEnd");
      await poll(clipWidth).toBeGreaterThan(before * 2);

      await page.locator("video").tap();
      await pollVideo(page, "paused").toBe(false);
    },
  );
});
