import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { button, expectText, navigate, openVideo, pollVideo, press, showVideo } from "../support/ui.mjs";

test.use({ seed: "archive" });

test("archives an original, plays the video, restores it, and adds a policy", async ({
  page,
  api,
  videos,
}) => {
  const dialog = page.getByRole("dialog");
  const open = async (action) => {
    await page.getByRole("tab", { name: "Info" }).click();
    await button(page.getByRole("region", { name: "Storage" }), `${action} originals…`).click();
  };
  await poll(() => api.list("/originals/archives")).toMatchObject([{ name: "nas", is_available: true }]);

  await openVideo(page, videos.main);
  await page.getByRole("tab", { name: "Info" }).click();
  await page.getByText("Storage and jobs").click();
  await open("Archive");
  await expectText(dialog, /^1 file .* will be archived/);
  await expectAccessible(page);
  await button(dialog, "Archive").click();
  await expectText(dialog, "Only in archives: 1 file");
  await expectText(dialog, "Finished.");
  await button(dialog, "Close").click();

  await navigate(page, "/?archived=true");
  await expect(page.locator("a.card")).toHaveCount(1);
  await expectText(page.locator("a.card"), "Archived");
  await showVideo(page, videos.main);
  await press(page, "l");
  await pollVideo(page, "currentTime").toBeGreaterThan(0.1);
  await press(page, "k");

  await open("Restore");
  await expectText(dialog, "will be restored");
  await button(dialog, "Restore").click();
  await expectText(dialog, "In an archive and on the nodes: 1 file");
  await button(dialog, "Close").click();

  await open("Verify");
  await expectText(dialog, "2 copies");
  await button(dialog, "Verify now").click();
  await expectText(dialog, "Intact: 2");

  await navigate(page, "/nodes/storage");
  await expectText(page.getByRole("table", { name: "Archives" }), /^1 file/);
  await expectText(page.getByRole("table", { name: "Archives" }), "Available");
  await button(page, "New policy").click();
  await dialog.getByLabel("Name", { exact: true }).fill("Unused");
  await expectText(dialog, "Would archive 0 videos now");
  await button(dialog, "Save").click();
  await expectText(page.getByRole("table", { name: "Storage policies" }), "unused for 90 days");
  await expectAccessible(page);
});
