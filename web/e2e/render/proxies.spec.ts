import { expect, poll, test } from "../support/fixtures.mjs";
import {
  breakRelinkReport,
  button,
  chooseFromMenu,
  expectText,
  menuItem,
  openVideo,
  press,
  runCommand,
  tabTo,
} from "../support/ui.mjs";

test(
  "creates, checks and deletes an edit proxy with the keyboard",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await api.put("/presets/dailies", { codec: "prores_lt", lines: 540, look: true });
    const proxies = poll(() => api.list(`/videos/${videos.main.id}/proxies`));
    await openVideo(page, videos.main);
    await button(page, "Download").press("Enter");
    await expect(page.getByRole("link", { name: /^Original/ })).toBeVisible();
    await tabTo(page, "Create edit proxy");
    await press(page, "Enter");
    await expect(menuItem(page, /^dailies.* with the look of the video/)).toBeFocused();
    await press(page, "ArrowDown", "Enter");
    await expect(page.locator(".proxy")).toContainText("DNxHR LB");
    await expect(page.getByRole("link", { name: /^Download edit proxy dnxhr-lb, / })).toBeVisible();

    await runCommand(page, "edit proxy: dnxhr");
    await expectText(page, "An edit proxy with dnxhr-lb already exists.");
    await proxies.toHaveLength(1);

    await tabTo(page, "Will it relink? Edit proxy dnxhr-lb", "Shift+Tab");
    await press(page, "Enter");
    const report = page.getByRole("dialog");
    await expectText(report, "Relinks in all programs below.");
    await expect(report.getByRole("rowheader", { name: "Matches: File name" })).toBeVisible();
    await press(page, "Escape");
    await expect(report).toHaveCount(0);

    await button(page, "Delete edit proxy dnxhr-lb").press("Enter");
    await expect(page.locator(".proxy")).toHaveCount(0);
    await press(page, "Control+z");
    await expect(page.locator(".proxy")).toBeVisible();
    await proxies.toHaveLength(1);

    await breakRelinkReport(page);
    await page.reload();
    await button(page, "Download").press("Enter");
    await button(page, /^Will it relink/).press("Enter");
    await expectText(report, "Some programs will not relink it: Avid");
    await expectText(report, "Must match: reel name.");
  },
);

test.describe("with users", () => {
  test.use({ seed: "team" });

  test(
    "turns a search into a proxy rule, then disables, edits and removes it",
    { tag: "@long" },
    async ({ page, api, videos }) => {
      await api.post("/labels", { videos: [videos.main.id, videos.second.id], add_tags: ["Take 1"] });
      const filter = poll(async () => (await api.list("/rules"))[0]?.filter);
      await page.goto("/?tag=Take+1&hdr=false");
      await page.getByRole("link", { name: "Edit proxies by rule…" }).click();
      const form = page.locator("form.rule-form");
      await expect(form.getByLabel("Tag")).toHaveValue("Take 1");
      await form.getByLabel("Name").fill("Selects");
      await form.getByRole("combobox", { name: "Edit proxy" }).selectOption("dnxhr-lb");
      await form.getByLabel("Also for videos that are here already").check();
      await expectText(form, "Makes 2 edit proxies now");
      await form.getByLabel("Card").fill("A*");
      await button(form, "Add rule").click();
      const rule = page.getByRole("region", { name: "Selects" });
      await expectText(rule, "Card A* · Tag Take 1 · Dynamic range SDR → dnxhr-lb");
      await filter.toEqual({ card: "A*", tags: "Take 1", hdr: "false" });

      await chooseFromMenu(page, "Actions for Selects", "Turn off");
      await expectText(rule, /^Off$/);
      await chooseFromMenu(page, "Actions for Selects", "Change");
      await form.getByLabel("Card").fill("");
      await button(form, "Save").click();
      await expectText(rule, /^Tag Take 1 · Dynamic range SDR → dnxhr-lb/);
      await filter.toEqual({ tags: "Take 1", hdr: "false" });

      await chooseFromMenu(page, "Actions for Selects", "Remove");
      await expectText(page, "Rule Selects removed.");
      await expect(rule).toHaveCount(0);
    },
  );
});
