import { expectAccessible } from "../support/accessibility.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { makeAudioTail } from "../support/media.mjs";
import { openLibrary } from "../support/ui.mjs";

const WARNING = "The audio continues for 0.3 s after the last frame. That part is left out.";

test("a warning is shown in the library and on the video page", async ({ page, node, api }) => {
  const { id } = await api.waitForVideo(await api.upload(await makeAudioTail(`${node.folder}/tail.mov`)));
  await openLibrary(page);
  const mark = page.getByRole("img", { name: "1 warning" });
  await expect(mark).toHaveCount(1);
  await expect(mark).toHaveAttribute("title", WARNING);
  await mark.click();
  await expect(page).toHaveURL(`/videos/${id}`);
  await expect(page.getByRole("list", { name: "Warnings" })).toHaveText(WARNING);
  await expectAccessible(page);

  await page.getByRole("tab", { name: "Info" }).click();
  await expect(page.getByRole("region", { name: "Original file" })).toBeVisible();
  await expect(page.getByText(WARNING)).toHaveCount(1);
});
