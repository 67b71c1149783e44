import { inEachLayout, expectAccessibleWith } from "../support/accessibility.mjs";
import { test } from "../support/fixtures.mjs";
import { button, menuItem, navigate, openLibrary, press } from "../support/ui.mjs";

inEachLayout(() => {
  test("the library and the upload page are accessible", async ({ page, api, videos, errors }) => {
    errors.allow(/404.*nowhere/);
    const { id: parent } = await api.post("/bins", { name: "Day 1" });
    await api.post("/bins", { name: "A cam", parent });
    await api.post("/labels", { videos: [videos.main.id], add_tags: ["Day 4"] });

    await openLibrary(page);
    await expectAccessibleWith(page, "a.card");
    await press(page, "Control+k");
    await expectAccessibleWith(page, "[role=combobox]");
    await press(page, "Escape");
    await button(page, "Filters").click();
    await expectAccessibleWith(page, "[role=menu]");
    await menuItem(page, "Dates…").click();
    await expectAccessibleWith(page, "dialog .day");
    await press(page, "Escape");

    await page.getByRole("checkbox").first().check({ force: true });
    await expectAccessibleWith(page, ".selection");
    const isPhone = page.viewportSize().width < 600;
    if (isPhone) await button(page, "More actions").click();
    await page.getByRole(isPhone ? "menuitem" : "button", { name: "Tags and bins" }).click();
    await expectAccessibleWith(page, "dialog .label");
    await press(page, "Escape");

    for (const [path, selector] of [
      ["/upload", ".drop"],
      [`/?bin=${parent}`, ".notice"],
      ["/?view=list", "a.row"],
      ["/?tag=Day%204&from=2020-01-01", ".chips .label"],
      ["/?q=nothing-like-this", ".notice"],
    ]) {
      await navigate(page, path);
      await expectAccessibleWith(page, selector);
    }
    await page.goto("/nowhere");
    await expectAccessibleWith(page, ".notice");
  });
});
