import { expectAccessible } from "../support/accessibility.mjs";
import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { createLink, giveName, loadPlayer } from "../support/guest.mjs";
import { button, expectText } from "../support/ui.mjs";

test.use(PHONE);

test("a watermark needs the guest's name, and stays in an iPhone's full screen", async ({
  page,
  api,
  videos,
}) => {
  await page.addInitScript(() => Object.defineProperty(document, "fullscreenEnabled", { value: false }));
  await page.goto((await createLink(api, [videos.main], { watermark: true, download_mp4: true })).url);
  await expectText(page, "Enter your name to watch.");
  await expect(page.locator("video")).toHaveCount(0);
  await giveName(page, "Mia <b>Chen");
  const mp4 = await page.getByRole("link", { name: "Download MP4" }).getAttribute("href");
  expect((await page.request.get(mp4)).headers()["content-type"]).toBe("video/mp4");
  await button(page, "Full screen").click();
  await expect(page.locator(".player-full .watermark")).toContainText("Mia <b>Chen");
  expect(await page.locator(".player-full").boundingBox()).toEqual({ x: 0, y: 0, ...PHONE.viewport });
});

test("a comment survives an edit of the string-out, and can't land in a gap", async ({
  page,
  api,
  videos,
  errors,
}) => {
  errors.allow(/409|404.*\/stream\//);
  const items = [videos.second, videos.main].map(({ id }) => ({ video: id, in_frame: 50, out_frame: 60 }));
  const stringout = await api.post("/stringouts", { name: "Selects", items });
  await page.goto((await createLink(api, [], { stringouts: [stringout.id] })).url);
  await loadPlayer(page);
  await expect(button(page, "Approve")).toBeVisible();
  await expect(page.locator(".time"), "the poster has no timecode").toBeHidden();

  // Hold one comment back, and leave another as a draft.
  const held = new Promise<() => Promise<void>>((resolve) => {
    void page.route("**/notes", (route) => resolve(() => route.continue()), { times: 1 });
  });
  const field = page.getByPlaceholder("Add a comment");
  await field.fill("Too dark");
  await expect(page.locator(".picture .poster"), "the comment’s frame replaces the poster").toHaveCount(0);
  await expect(page.locator(".time")).toBeVisible();
  await button(page, "Send").click();
  await giveName(page, "Mia");
  const release = await held;
  await field.fill("Use this take");
  await api.delete(`/videos/${videos.second.id}`);
  await release();
  await expect(page.locator(".refused")).toContainText(/re-edited.*Too dark/);

  await expectText(page, "You can’t comment on an unavailable shot.");
  await expect(field).toHaveValue("Use this take");
  await expect(button(page, "Send")).toBeDisabled();
  await loadPlayer(page);
  await expectAccessible(page);
  await page.getByLabel("Go to shot").selectOption({ index: 1 });
  await expect(page.locator(".time")).toHaveText("01:00:00:10");
  await button(page, "Send").click();
  await poll(() => api.list(`/videos/${videos.main.id}/markers`)).toMatchObject([
    { in_frame: 50, text: "Use this take" },
  ]);
  await button(page.locator(".refused"), "Edit").click();
  await expect(field).toHaveValue("Too dark");
});
