import { expect, PHONE, test } from "../support/fixtures.mjs";
import { screenshot } from "../support/page.mjs";
import {
  button,
  chooseForSelection,
  expectText,
  menuItem,
  navigate,
  openAccountMenu,
  openLibrary,
  press,
  selectionBar,
  showVideo,
} from "../support/ui.mjs";

const HINT = /\b([Pp]ress|F2|Ctrl|Shift|Esc|Keyboard shortcuts)\b|⌘/;

for (const [device, options, hasKeyboard] of [
  ["a phone", PHONE, false],
  ["a desktop", {}, true],
]) {
  test.describe(`on ${device}`, () => {
    test.use(options);
    const tag = hasKeyboard ? ["@long"] : [];

    test(`keyboard hints are ${hasKeyboard ? "shown" : "hidden"}`, { tag }, async ({ page, api, videos }) => {
      const check = async (place) => {
        await screenshot(page, `${device} ${place}`);
        const text = await page.locator("body").innerText();
        if (hasKeyboard) return expect(text, place).toMatch(HINT);
        expect(text, place).not.toMatch(HINT);
        await expect(page.locator("kbd:visible"), place).toHaveCount(0);
      };

      await openLibrary(page);
      await page.locator(".cell").first().getByRole("checkbox").press("Space");
      // A narrow selection bar moves the action into its menu.
      if (hasKeyboard) await button(selectionBar(page), "Rate").click();
      else await chooseForSelection(page, "Rate");
      await expect(menuItem(page, /^5 stars/)).toHaveText(hasKeyboard ? "5 stars5" : "5 stars");
      await screenshot(page, `${device} rating`);

      await navigate(page, "/subclips");
      await expectText(page, /^To create a subclip/);
      await check("subclips page");

      await openAccountMenu(page);
      await expect(menuItem(page, "Command palette")).toBeVisible();
      await check("account menu");
      await press(page, "Escape");

      await showVideo(page, videos.main);
      await page.getByRole("tab", { name: "Comments" }).click();
      await expectText(page, /^No comments yet/);
      await check("comments");

      await page.getByRole("tab", { name: "Info" }).click();
      await page.getByRole("textbox", { name: "Description" }).fill("Harbour");
      await check("description");

      await page.getByRole("tab", { name: "Subclips" }).click();
      await expectText(page, /^No subclips yet/);
      await check("no subclips");

      await api.post(`/videos/${videos.main.id}/clips`, { name: "Wide", in_frame: 10, out_frame: 20 });
      await button(page, "Actions for Wide").click();
      await expect(menuItem(page, "Rename")).toHaveText(hasKeyboard ? /F2$/ : /^Rename$/);
      await check("subclip menu");
    });
  });
}
