import { readFileSync } from "node:fs";
import { expect, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { VIDEO_COUNT } from "../support/seeds.mjs";
import { button, dropFiles, expectText, holdRequests, openLibrary } from "../support/ui.mjs";

test("reports a file that is already in the project as a success", async ({ page, api, videos }) => {
  const original = await api.request(`/videos/${videos.main.id}/original`);
  const buffer = Buffer.from(await original.arrayBuffer());
  const { filename } = await api.get(`/videos/${videos.main.id}`);
  await page.goto("/upload");
  await expectText(page, /Uploading to studio-1/);
  await page
    .getByTestId("file-picker")
    .setInputFiles({ name: filename, mimeType: "video/quicktime", buffer });
  const row = page.locator(".upload-row", { hasText: filename });
  await expectText(row, "This file was already in the project.");
  await expect(row).toHaveAttribute("data-video", videos.main.id);
  await expect(row).toHaveAttribute("data-phase", "done");
  expect(await api.countVideos()).toBe(VIDEO_COUNT);
});

test(
  "dropped files upload in a panel that stays open across pages",
  { tag: "@long" },
  async ({ page, node }) => {
    const clip = async (name) => [
      name,
      readFileSync(await makeVideo(`${node.folder}/${name}`, { seconds: 1 })),
    ];
    const files = [await clip("first.mov"), await clip("second.mov")];
    const isSecond = (request) => request.headers()["upload-metadata"]?.includes(btoa("second.mov"));
    const release = await holdRequests(page, "**/api/v1/uploads", isSecond);
    await openLibrary(page, "?q=A003");
    await dropFiles(page, files);
    const panel = page.getByRole("region", { name: "Uploads" });
    await expectText(panel, "second.mov");
    await expectText(panel, "1 finished");
    await expect(panel.getByText("first.mov")).toBeHidden();
    await expect(page).toHaveURL("/?q=A003");

    await page.locator("a.card").first().click();
    await expect(button(panel, /^Uploading 2 of 2/)).toHaveAttribute("aria-expanded", "false");
    const field = await page.getByRole("textbox", { name: /^Comment at/ }).boundingBox();
    expect(field.y + field.height, "the panel leaves the comment field free").toBeLessThan(
      (await panel.boundingBox()).y,
    );

    release();
    await expect(button(panel, /^2 files uploaded/)).toBeVisible();
    await panel.getByRole("link", { name: "Open uploads page" }).click();
    await expect(page.locator(".upload-row[data-phase=done]")).toHaveCount(2);
    await expect(panel).toHaveCount(0);
    await page.goBack();
    await button(panel, "Close").click();
    await expect(panel).toHaveCount(0);
  },
);
