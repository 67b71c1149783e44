import { expectAccessible } from "../support/accessibility.mjs";
import { paintedCanvas } from "../support/colours.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import {
  button,
  expectFrame,
  expectText,
  heading,
  openVideo,
  pollVideo,
  press,
  runCommand,
} from "../support/ui.mjs";

test.use({ seed: "recordings" });

test(
  "slips, removes and replaces the synced audio of a video",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    const used = async () =>
      (await api.list(`/synced-sound?video=${videos.take1.id}`)).find(({ is_used }) => is_used);
    const slipped = (await used()).start_ns + 80e6;
    const loads = [];
    page.on("request", (request) => request.url().includes("master.m3u8") && loads.push(request));
    const expectLoads = async (count) => {
      await poll(() => loads.length, "streams loaded").toBe(count);
      await page.waitForFunction(() => {
        const { readyState, seeking } = document.querySelector("video");
        return readyState >= 2 && !seeking;
      });
    };

    await openVideo(page, videos.take1);
    await page.getByRole("tab", { name: "Info" }).click();
    const section = page.getByRole("region", { name: "Audio sync", exact: true });
    const recording = (name) => section.getByRole("link", { name });
    await recording("T01.WAV").scrollIntoViewIfNeeded();
    await expectAccessible(page);

    await test.step("two clicks make one change, and the player keeps its position", async () => {
      await press(page, "Home", "Shift+ArrowRight", "Shift+ArrowRight", "ArrowRight");
      await button(section, "One frame later").dblclick();
      await expectText(section, /starts 00:00:00\.9\d\d before the video/);
      await expectLoads(2);
      expect((await used()).start_ns).toBe(slipped);
      await poll(() => page.$eval("video", ({ currentTime }) => Math.floor(currentTime * 25))).toBe(51);
      await expectFrame(page, 51);
    });

    await test.step("playback continues with the camera's audio", async () => {
      await press(page, "p");
      await button(section, "Use camera audio").click();
      await expectLoads(3);
      await pollVideo(page, "paused").toBe(false);
      await pollVideo(page, "currentTime").toBeGreaterThan(2);
      await press(page, "k");
      await expectText(section, /^Camera audio$/);
      await press(page, "Control+z");
      await expect(recording("T01.WAV")).toBeVisible();
      await poll(used).toMatchObject({ start_ns: slipped });
    });

    await button(section, "Choose a recording").press("Enter");
    const dialog = page.getByRole("dialog", { name: "Choose a recording" });
    await expect(button(dialog, /^T03/)).toBeVisible();
    await page.keyboard.type("t02");
    await expect(button(dialog, /^T03/)).toHaveCount(0);
    await expectAccessible(page, "recording dialog");
    await button(dialog, /^T02/).click();
    await expect(button(section, "Use audio from T01.WAV")).toBeVisible();
    await poll(used).toMatchObject({ recording: { filename: "T02.WAV" } });

    await recording("T02.WAV").click();
    await expect(heading(page, "T02.WAV")).toBeVisible();
    await expect(page.locator(".audio-stage canvas")).toBeVisible();
    await expect(button(page, "Draw")).toHaveCount(0);
    await page.getByRole("tab", { name: "Info" }).click();
    await expectText(page.getByRole("region", { name: "Videos with this audio" }), videos.take1.filename);
    await expectAccessible(page);
  },
);

test("confirms and rejects uncertain matches", { tag: "@long" }, async ({ page, api, videos }) => {
  const uncertain = poll(async () => (await api.list("/synced-sound?doubtful=true")).length);
  const expectPreviewToPlay = (scope) =>
    poll(() =>
      scope.locator(".preview video").evaluate(({ currentTime, muted }) => currentTime > 0 && muted),
    ).toBe(true);

  await page.goto(`/videos/${videos.take5.id}`);
  const question = page.getByRole("group", { name: "Sync T05.WAV to this video?" });
  await button(question, "Listen").press("Enter");
  const dialog = page.getByRole("dialog", { name: "Listen" });
  await expectPreviewToPlay(dialog);
  await expectAccessible(page, "preview dialog");
  await expect(button(dialog, /^Yes/)).toBeFocused();
  await press(page, "Enter");
  await expect(question).toHaveCount(0);
  await uncertain.toBe(3);

  await runCommand(page, "audio sync");
  await expectText(page, "3 matches to review");
  await expectAccessible(page);
  const match = (name) => page.locator(".doubt", { hasText: name });
  await button(match("T04.WAV"), /^Listen/).press("Enter");
  await expectPreviewToPlay(page);
  await button(page, /^Yes/).press("Enter");
  await expect(button(match("T03.WAV"), /^Yes/)).toBeFocused();
  await expectPreviewToPlay(page);
  await press(page, "n");
  await expect(match("T02.WAV")).toBeVisible();
  await press(page, "Control+z");
  await button(match("T03.WAV"), /^No/).click();
  await expectText(page, "1 match to review");

  // Take 2 is log footage.
  await page.reload();
  await paintedCanvas(page.locator(".doubt-listen"));
  await button(match("T02.WAV"), /^Yes/).click();
  await expectText(page, "Nothing to review");
  // Answers are sent once they can no longer be undone.
  await page.reload();
  await uncertain.toBe(0);
});
