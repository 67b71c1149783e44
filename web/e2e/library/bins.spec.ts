import { expect, poll, test } from "../support/fixtures.mjs";
import { VIDEO_COUNT } from "../support/seeds.mjs";
import {
  button,
  chooseFromMenu,
  enter,
  expectText,
  expectVideoCount,
  heading,
  menuItem,
  openLibrary,
  press,
  selectionBar,
  selectVideos,
} from "../support/ui.mjs";

const sidebar = (page) => page.getByRole("navigation", { name: "Sidebar" });

test("adds tags and bins to several videos and filters by them", async ({ page, api }) => {
  const dialog = page.getByRole("dialog", { name: /^Edit tags and bins/ });
  const openDialog = async () => {
    await expect(button(selectionBar(page), "Tags and bins")).toBeVisible();
    await press(page, "t");
  };
  await openLibrary(page);
  await selectVideos(page, 0, 3);
  await openDialog();
  await test.step("a comma separates tags, and Undo works above the dialog", async () => {
    await dialog.getByRole("textbox", { name: "Add a tag" }).fill("boats, storm damage");
    await press(page, "Enter");
    await expect(dialog.getByText("Tags boats, storm damage added to 2 items.")).toBeVisible();
    expect(await api.countVideos("tags=storm damage")).toBe(2);
    await button(dialog, "Undo").click();
    for (const tag of ["boats", "storm damage"]) await poll(() => api.countVideos(`tags=${tag}`)).toBe(0);
  });
  await dialog.getByRole("textbox", { name: "Add a tag" }).fill("Hero");
  await press(page, "Enter");
  await poll(() => api.countVideos("tags=hero")).toBe(2);
  await expect(button(dialog, /^Hero/)).toHaveAttribute("aria-pressed", "true");
  await dialog.getByRole("textbox", { name: "New bin" }).fill("Selects");
  await press(page, "Enter");
  await expect(button(dialog, /^Selects/)).toBeVisible();
  await button(dialog, "Done").click();
  await press(page, "Escape");

  await button(page, "Filters").click();
  await menuItem(page, "Bin").click();
  await menuItem(page, "Selects 2").click();
  await expect(heading(page, "Selects")).toBeVisible();
  await expectVideoCount(page, 2);
  await chooseFromMenu(page, "Filters", "Tag");
  await expect(menuItem(page, "Hero 2")).toBeFocused();
  await press(page, "Enter");
  await expect(page).toHaveURL(/tag=Hero&bin=/);
  await page.reload();
  await expectVideoCount(page, 2);

  await test.step("undo the removal of a video from the bin", async () => {
    await selectVideos(page, 0);
    await openDialog();
    await button(page.getByRole("dialog"), /^Selects/).click();
    await press(page, "Escape");
    await expectText(page, "1 item removed from Selects.");
    await expectVideoCount(page, 1);
    await press(page, "Control+z");
    await expectVideoCount(page, 2);
  });

  await test.step("undo the deletion of the bin", async () => {
    await chooseFromMenu(page, "Actions for Selects", "Delete");
    await expect(page).not.toHaveURL(/bin=/);
    await press(page, "Control+z");
    await expect(page).toHaveURL(/bin=/);
  });

  await expect(button(page, "Remove filter Tag Hero")).toBeVisible();
  await button(page, "Clear filters").click();
  await expectVideoCount(page, VIDEO_COUNT);
  await expect(page).toHaveURL("/");
});

test("fills a bin by dragging and finds it by name", { tag: "@long" }, async ({ page }) => {
  await openLibrary(page);
  await button(sidebar(page), "New bin").click();
  await enter(page, "Harbour");
  const bin = sidebar(page).getByRole("link", { name: "Harbour" });
  await expect(bin).toBeVisible();
  await selectVideos(page, 0, 3);
  await page.locator("a.card").first().dragTo(bin);
  await expectText(page, "2 items added to Harbour.");
  await press(page, "Escape");
  await bin.click();
  await expectVideoCount(page, 2);

  await sidebar(page).getByRole("link", { name: "All items" }).click();
  await expectVideoCount(page, VIDEO_COUNT);
  await press(page, "/");
  await page.keyboard.type("harb");
  await button(page.getByRole("list", { name: "Filter by" }), /^Harbour/).click();
  await expect(page).toHaveURL(/bin=/);
  await expectVideoCount(page, 2);
  await button(page, "Remove filter Bin Harbour").click();
  await expectVideoCount(page, VIDEO_COUNT);
});

test("nests, collapses, moves and deletes bins", { tag: "@long" }, async ({ page }) => {
  const bin = (name) => sidebar(page).getByRole("link", { name: new RegExp(`^${name}`) });
  const binsInside = (name) =>
    sidebar(page)
      .getByRole("list", { name: `Bins inside ${name}`, exact: true })
      .getByRole("link");
  await openLibrary(page);
  for (const day of ["Day 2", "Day 1"]) {
    await button(sidebar(page), "New bin").click();
    await enter(page, day);
    await expect(bin(day)).toBeVisible();
  }
  for (const day of ["Day 1", "Day 2"]) {
    await chooseFromMenu(page, `Actions for ${day}`, "New sub-bin");
    await enter(page, "A cam");
    await expect(binsInside(day)).toContainText("A cam");
  }

  await page.locator("a.card").first().dragTo(binsInside("Day 1"));
  await expectText(page, "1 item added to A cam.");
  await bin("Day 1").click();
  await expectVideoCount(page, 1);
  await expect(button(page, "Remove filter Bin Day 1")).toBeVisible();
  await binsInside("Day 1").click();
  await expect(button(page, "Remove filter Bin Day 1 / A cam")).toBeVisible();

  await test.step("a collapsed bin stays collapsed after a reload", async () => {
    await button(sidebar(page), "Bins inside Day 2").press("Enter");
    await expect(binsInside("Day 2")).toHaveCount(0);
    await page.reload();
    await expect(binsInside("Day 1")).toBeVisible();
    await expect(binsInside("Day 2")).toHaveCount(0);
  });

  await test.step("move by menu and by dragging", async () => {
    await chooseFromMenu(page, "Actions for Day 1", /^Move$/);
    await button(page.getByRole("dialog", { name: "Move Day 1" }), "Day 2").press("Enter");
    await expectText(page, "Day 1 moved into Day 2.");
    await expect(bin("Day 1")).toHaveCount(0);
    await button(sidebar(page), "Bins inside Day 2").press("Enter");
    await bin("Day 1").dragTo(sidebar(page).getByRole("heading", { name: "Bins" }));
    await expectText(page, "Day 1 moved to the top level.");
    await expect(binsInside("Day 2")).toHaveCount(1);
    await bin("Day 2").dragTo(bin("Day 1"));
    await expectText(page, "Day 2 moved into Day 1.");
  });

  await test.step("delete the parent of the open bin", async () => {
    await binsInside("Day 1").first().click();
    await chooseFromMenu(page, "Actions for Day 1", /^Delete$/);
    await expectVideoCount(page, VIDEO_COUNT);
    await expect(sidebar(page).getByRole("link", { name: /A cam|Day/ })).toHaveCount(0);
    await press(page, "Control+z");
    await expectVideoCount(page, 1);
  });
});

test(
  "keeps a rejected bin name in its field and creates the bin only once",
  { tag: "@long" },
  async ({ page, api, errors }) => {
    errors.allow(/409/);
    await openLibrary(page);
    await selectVideos(page, 0);
    await button(selectionBar(page), "Tags and bins").click();

    const json = { code: "taken", detail: "This bin already exists." };
    await page.route("**/api/v1/bins", (route) => route.fulfill({ status: 409, json }), { times: 1 });
    const field = page.getByRole("textbox", { name: "New bin" });
    await field.focus();
    await enter(page, "Selects");
    await expect(page.getByText(json.detail)).toBeAttached();
    await expect(field).toHaveValue("Selects");
    await field.press("Enter");
    await press(page, "Enter");
    await expect(button(page.getByRole("dialog"), /^Selects/)).toBeVisible();
    expect((await api.get("/facets")).bins).toMatchObject([{ name: "Selects" }]);

    await test.step("undo on another page doesn't navigate back", async () => {
      await press(page, "Escape");
      await sidebar(page).getByRole("link", { name: "Selects" }).click();
      await chooseFromMenu(page, "Actions for Selects", "Delete");
      await page.getByRole("link", { name: "Jobs" }).first().click();
      await expect(page).toHaveURL("/jobs");
      await press(page, "Control+z");
      await expect(page.getByText("Bin Selects deleted.")).toHaveCount(0);
      await expect(page).toHaveURL("/jobs");
    });
  },
);
