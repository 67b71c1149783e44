import { expect, poll, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { shownFrame } from "../support/page.mjs";
import { button, expectFrame, expectText, heading, pollVideo, press } from "../support/ui.mjs";

test.use({ seed: "slow" });

const SECONDS = 8;

test("uploads a file and plays it, during and after rendering", async ({ page, context, node, api }) => {
  const file = await makeVideo(`${node.folder}/reel.mp4`, {
    seconds: SECONDS,
    size: "480x270",
    tracks: ["Mix"],
  });
  const play = () => page.$eval("video", (video) => void video.play());
  const pause = () => page.$eval("video", (video) => video.pause());

  await page.goto("/");
  await expect(heading(page, "All items")).toBeVisible();
  await page.getByRole("link", { name: "Upload" }).first().click();
  await page.getByTestId("file-picker").setInputFiles(file);
  const id = await page.locator(".upload-row[data-phase=done][data-video]").getAttribute("data-video");
  await page.getByTestId("open-video").click();
  await expect(page).toHaveURL(`/videos/${id}`);
  await expect(heading(page, "reel.mp4")).toBeVisible();

  const video =
    await test.step("playback starts during rendering, and continues when the video is ready", async () => {
      await page.waitForFunction(() => document.querySelector("video")?.readyState >= 2);
      await button(page, "Play").first().click();
      await pollVideo(page, "currentTime").toBeGreaterThan(0.3);
      const ready = await api.waitForVideo(id);
      await expectText(page, /^Ready$/);
      await pollVideo(page, "duration").toBeCloseTo(SECONDS, 0.7);
      await page.$eval("video", (video) => {
        video.currentTime = 0;
      });
      await play();
      await pollVideo(page, "currentTime").toBeGreaterThan(0.4);
      return ready;
    });

  const decoded = () => page.$eval("video", (video) => video.getVideoPlaybackQuality().totalVideoFrames);
  const decodedBefore = await decoded();
  await poll(decoded).toBeGreaterThan(decodedBefore);
  await expect(page.getByTestId("timecode")).toHaveText(/^\d\d:\d\d:\d\d[:;]\d\d\d?$/);

  await test.step("the filmstrip reaches the last sprite sheet", async () => {
    const { sheets } = await (await fetch(node.url + video.sprites_url)).json();
    await poll(() => page.locator(".timeline-pictures image").last().getAttribute("href")).toContain(
      sheets.at(-1).url,
    );
  });

  await test.step("switch to another rendition", async () => {
    const player = page.locator(".player");
    await expect(player).toHaveAttribute("data-quality", /./);
    const active = await player.getAttribute("data-quality");
    const { name, resolution } = video.renditions.findLast(({ name }) => name !== active);
    await button(page, /^Quality/).click();
    await page.getByRole("menuitemradio", { name, exact: true }).click();
    await poll(async () => {
      await play();
      return page.$eval("video", (video) => video.videoHeight);
    }).toBe(resolution.height);
    await expect(player).toHaveAttribute("data-quality", name);
  });

  await test.step("step by one frame", async () => {
    await pause();
    await press(page, "Shift+5");
    const middle = Math.floor(video.duration_frames / 2);
    await expectFrame(page, middle);
    await press(page, "ArrowRight");
    await expectFrame(page, middle + 1);
    await press(page, "ArrowLeft");
    await expectFrame(page, middle);
  });

  await test.step("seek on the timeline and play to the end", async () => {
    const { x, y, width, height } = await page.getByRole("slider", { name: "Position" }).boundingBox();
    await page.mouse.click(x + width * 0.95, y + height / 2);
    await poll(() => shownFrame(page)).toBeGreaterThan(video.duration_frames * 0.9);
    await play();
    await pollVideo(page, "currentTime").toBeGreaterThan(SECONDS - 0.1);
  });

  await test.step("End works as the first key on a new page", async () => {
    const other = await context.newPage();
    await other.goto(`/videos/${id}`);
    await expect(other.locator(".seek")).toBeAttached();
    for (const [key, frame] of [
      ["End", video.duration_frames - 1],
      ["Home", 0],
    ]) {
      await press(other, key);
      await expectFrame(other, frame);
      await pollVideo(other, "readyState").toBeGreaterThanOrEqual(2);
    }
    await other.close();
  });

  await page.getByRole("link", { name: "Library", exact: true }).click();
  const poster = page.locator(`a.card[href="/videos/${id}"] img`);
  await poll(() => poster.evaluate((image) => image.naturalWidth)).toBeGreaterThan(0);
});
