import { expect, poll, test } from "../support/fixtures.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import {
  breakRelinkReport,
  button,
  chooseFromMenu,
  expectText,
  menuItem,
  openLibrary,
  openVideo,
  press,
  runCommand,
  selectVideos,
  tabTo,
} from "../support/ui.mjs";

test("creates proxies for a selection and for a video", async ({ page, api, videos }) => {
  // A draining node renders nothing, which keeps the test short.
  await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
  await openLibrary(page, "?q=A003");
  await expect(page.getByRole("link", { name: "Proxy rules" })).toHaveAttribute("href", "/rules");
  await selectVideos(page, 0, 1);
  await chooseFromMenu(page, "Proxies", /^Create H\.264 All-Intra proxies/);
  await expectText(page, "Creating H.264 All-Intra proxies for 2 videos.");

  await openVideo(page, videos.main);
  await button(page, "Proxies").click();
  await expect(page.locator(".proxy")).toContainText(["H.264 All-Intra"]);
  await chooseFromMenu(page, "Create proxy", /^DNxHR LB/);
  await expect(page.locator(".proxy")).toHaveCount(2);
});

test(
  "a new LUT makes a proxy outdated until it is updated",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await openVideo(page, videos.main);
    await button(page, "Download").click();
    await expect(page.getByText("without LUT")).toHaveCount(0);
    await press(page, "Escape");
    await button(page, "Proxies").click();
    await chooseFromMenu(page, "Create proxy", /^H\.264 MP4/);
    await expect(page.locator(".proxy[data-status=ready]")).toBeVisible();
    await button(page, "Proxies").click();
    await expect(page.locator(".proxy")).toHaveCount(0);

    await button(page, "Choose LUT").press("Enter");
    await page.getByRole("menuitemradio", { name: /S-Log2/ }).press("Enter");
    await page
      .getByRole("menuitemradio", { name: "This video Makes 1 rendered file outdated." })
      .press("Enter");

    await button(page, "Proxies").click();
    await expect(page.locator(".proxy")).toHaveText([/The LUT has changed\..*Outdated/]);
    await button(page, "Update").click();
    await poll(() => api.list(`/videos/${videos.main.id}/proxies`)).toMatchObject([
      { status: "ready", outdated: false, lut_name: "s-log2" },
    ]);
    await expect(page.locator(".proxy")).toHaveText([/s-log2.*Ready/]);
    await expect(button(page, "Update")).toHaveCount(0);

    // The node returns the same proxy while its deletion can be undone.
    await button(page, "Delete H.264 MP4 proxy").click();
    await expect(page.locator(".proxy")).toHaveCount(0);
    await chooseFromMenu(page, "Create proxy", /^H\.264 MP4/);
    await expect(page.locator(".proxy")).toHaveCount(1);

    await button(page, "Download").click();
    await expect(page.getByRole("link", { name: /^MP4 with LUT/ })).toHaveAttribute("href", /\/proxies\//);
  },
);

test(
  "creates, checks and deletes an edit proxy with the keyboard",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await api.put("/presets/dailies", { codec: "prores_lt", lines: 540, look: true });
    const proxies = poll(() => api.list(`/videos/${videos.main.id}/proxies`));
    await openVideo(page, videos.main);
    await button(page, "Proxies").press("Enter");
    await expect(button(page, "Create proxy")).toBeFocused();
    await press(page, "Enter");
    await expect(menuItem(page, /^dailies.* video’s LUT baked in/)).toBeFocused();
    await press(page, "ArrowDown", "Enter");
    await expect(page.locator(".proxy")).toContainText("DNxHR LB");
    await expect(page.getByRole("link", { name: /^Download DNxHR LB proxy, / })).toBeVisible();

    await runCommand(page, "proxy: dnxhr");
    await expectText(page, "The DNxHR LB proxy already exists.");
    await proxies.toHaveLength(1);

    await tabTo(page, "Relink check for DNxHR LB proxy", "Shift+Tab");
    await press(page, "Enter");
    const report = page.getByRole("dialog");
    await expectText(report, "This proxy will relink in all the NLEs below.");
    await expect(report.getByRole("rowheader", { name: "Matches: File name" })).toBeVisible();
    await press(page, "Escape");
    await expect(report).toHaveCount(0);

    await button(page, "Delete DNxHR LB proxy").press("Enter");
    await expect(page.locator(".proxy")).toHaveCount(0);
    await press(page, "Control+z");
    await expect(page.locator(".proxy")).toBeVisible();
    await proxies.toHaveLength(1);

    await breakRelinkReport(page);
    await page.reload();
    await button(page, "Proxies").press("Enter");
    await button(page, /^Relink check/).press("Enter");
    await expectText(report, "This proxy won’t relink in: Avid");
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
      await page.getByRole("link", { name: "Create proxy rule…" }).click();
      const form = page.getByRole("dialog");
      await expect(form.getByLabel("Tag")).toHaveValue("Take 1");
      await form.getByLabel("Name").fill("Selects");
      await form.getByRole("combobox", { name: "Preset" }).selectOption("dnxhr-lb");
      await form.getByLabel("Also apply to existing videos").check();
      await expectText(form, "Will create 2 proxies now");
      await form.getByLabel("Uploaded from").fill("A*");
      await button(form, "Add").click();
      const rule = page.getByRole("row", { name: "Selects" });
      await expectText(rule, "Uploaded from A* · Tag Take 1 · Dynamic range SDR");
      await expectText(rule, "DNxHR LB");
      await filter.toEqual({ card: "A*", tags: "Take 1", hdr: "false" });

      await chooseFromMenu(page, "Actions for Selects", "Disable");
      await expectText(rule, /^Disabled$/);
      await chooseFromMenu(page, "Actions for Selects", "Edit");
      await form.getByLabel("Uploaded from").fill("");
      await button(form, "Save").click();
      await expectText(rule, /^Tag Take 1 · Dynamic range SDR$/);
      await filter.toEqual({ tags: "Take 1", hdr: "false" });

      await chooseFromMenu(page, "Actions for Selects", "Delete");
      await expectText(page, "Rule Selects deleted.");
      await expect(rule).toHaveCount(0);
    },
  );
});
