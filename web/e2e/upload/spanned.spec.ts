import { expect, poll, test } from "../support/fixtures.mjs";
import { makeSpannedCard } from "../support/media.mjs";
import { playable } from "../support/page.mjs";
import {
  button,
  download,
  expectFrame,
  expectText,
  expectVideoCount,
  openLibrary,
  press,
} from "../support/ui.mjs";

test.use({ seed: "empty" });

test(
  "a spanned AVCHD recording becomes one video",
  { tag: "@long" },
  async ({ page, context, node, api }) => {
    const card = await makeSpannedCard(`${node.folder}/CARD_A`);
    const library = await context.newPage();
    await library.goto("/");
    await page.goto("/upload");
    // Chromium reads a chosen folder only in the tab that is in front.
    await page.bringToFront();
    await page.getByTestId("folder-picker").setInputFiles(card);
    const row = (name) =>
      page.locator(".upload-row[data-phase=done]", { has: page.getByRole("link", { name }) });
    const first = await row("00000.MTS").getAttribute("data-video");
    const second = await row("00001.MTS").getAttribute("data-video");
    await poll(() => api.get(`/videos/${first}`)).toMatchObject({ parts: [{ id: second }], joining: false });
    expect(await api.waitForVideo(first)).toMatchObject({ duration_frames: 100 });

    await test.step("the upload list follows the joined video", async () => {
      await expectText(row("00001.MTS"), "Joined with 00000.MTS");
      await expect(row("00001.MTS").getByTestId("open-video")).toHaveAttribute("href", `/videos/${first}`);
    });

    await test.step("the library has one video, before and after a reload", async () => {
      await expectVideoCount(library, 1);
      await openLibrary(library);
      await expect(library.locator(".card-name")).toHaveText(["00000.MTS"]);
    });

    await test.step("the page of the second file redirects to the whole video", async () => {
      await page.goto(`/videos/${second}`);
      await expect(page).toHaveURL(`/videos/${first}`);
      await playable(page);
      await press(page, "End");
      await expectFrame(page, 99);
    });

    await test.step("both files are listed and downloaded", async () => {
      await page.getByRole("tab", { name: "Info" }).click();
      await expect(page.locator(".facts a[download]")).toHaveText(["00000.MTS", "00001.MTS"]);
      await button(page, "Download").click();
      const { name, text } = await download(page, () => button(page, /ZIP archive with 2 files/).click());
      expect(name).toBe("00000.zip");
      for (const file of ["00000.MTS", "00001.MTS"]) expect(text.includes(file), file).toBe(true);
    });
  },
);
