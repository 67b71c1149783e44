import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { button, expectVideoCount, openLibrary, press } from "../support/ui.mjs";

test("edits, shows and filters by fields", async ({ page, api, videos }) => {
  await api.patch(`/videos/${videos.main.id}/fields`, { shot: "sh010" });
  const bin = await api.post("/bins", { name: "Harbour Day 1" });
  await api.post("/labels", { videos: [videos.main.id, videos.second.id], add_bins: [bin.id] });
  await page.setViewportSize({ width: 1280, height: 500 });
  await openLibrary(page);
  await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
  expect((await page.getByRole("searchbox").boundingBox()).y, "below the top bar").toBeGreaterThan(60);

  await page.setViewportSize({ width: 1280, height: 800 });
  await openLibrary(page, `?bin=${bin.id}&view=list`);
  const title = page.locator(".library-title");
  await expect(title).toHaveText("Harbour Day 1");
  expect(await title.evaluate((it) => it.scrollWidth - it.clientWidth), "not clipped").toBe(0);
  const label = page.locator(".place-name").first();
  const lines = await label.evaluate((it) => {
    const height = it.clientHeight;
    it.textContent = "Awaiting your approval";
    return it.clientHeight / height;
  });
  expect(lines, "the longest label fits into the sidebar").toBe(1);

  const row = page.locator("a.row").first();
  await row.press("Control+a");
  await row.click({ button: "right" });
  await page.getByRole("menuitem", { name: "Edit fields" }).click();
  await expect(page.getByPlaceholder("Mixed values")).toBeFocused();
  await expectAccessible(page);
  for (const [index, [name, value]] of Object.entries({ "Lead artist": "Ana", vendor: "North" }).entries()) {
    await page.getByPlaceholder("Add field").nth(index).fill(name);
    await page.getByPlaceholder("Value", { exact: true }).nth(index).fill(value);
  }
  await button(page.getByRole("dialog"), "Save").click();
  await expect(button(page, "Undo")).toBeVisible();
  await button(page, "Choose columns").click();
  await page.getByRole("menuitemcheckbox", { name: "Lead artist" }).click();
  await page.reload();
  await expect(page.locator("a.row")).toHaveText([/Ana/, /Ana/]);

  await button(page, "Filters").click();
  for (const name of ["Field", "shot…"]) await page.getByRole("menuitem", { name, exact: true }).click();
  await page.keyboard.type("SH010");
  await button(page.getByRole("dialog"), "Filter").click();
  await expect(page).toHaveURL(/field=shot%3DSH010/);
  await expectVideoCount(page, 1);

  await row.click();
  await page.getByRole("tab", { name: "Info" }).click();
  await button(page, "Edit fields").click();
  await press(page, "x", "Tab", "1", "Enter");
  const fields = poll(async () => (await api.get(`/videos/${videos.main.id}`)).fields);
  await fields.toEqual({ lead_artist: "Ana", shot: "sh010", vendor: "North", x: "1" });
});
