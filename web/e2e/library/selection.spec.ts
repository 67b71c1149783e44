import { expect, poll, test } from "../support/fixtures.mjs";
import { VIDEO_COUNT } from "../support/seeds.mjs";
import {
  button,
  chooseForSelection,
  chooseFromMenu,
  download,
  dropFiles,
  expectText,
  expectVideoCount,
  menuItem,
  openLibrary,
  press,
  runCommand,
  selectionBar,
  selectVideos,
} from "../support/ui.mjs";

test("selects with mouse and keyboard, and deletes with undo", async ({ page, api }) => {
  await openLibrary(page);
  const selected = page.locator(".cell-selected");
  await selectVideos(page, 1);
  await page
    .getByRole("checkbox")
    .nth(5)
    .click({ modifiers: ["Shift"] });
  await expect(selected).toHaveCount(5);
  await page.locator("a.card").nth(7).click();
  await expect(selected, "a click extends an existing selection").toHaveCount(6);
  await press(page, "Escape");
  await expect(selected).toHaveCount(0);

  await press(page, "Home", "x", "ArrowRight", "ArrowRight", "Shift+X");
  await expect(selected).toHaveCount(3);
  await press(page, "Escape");

  await press(page, "Home", "Space", "Shift+ArrowRight", "Shift+ArrowRight");
  await expect(selected).toHaveCount(3);
  await press(page, "Delete");
  await expectText(page, "3 items moved to the trash.");
  await expectVideoCount(page, VIDEO_COUNT - 3);
  expect(await api.countVideos(), "the deletion is not sent while it can be undone").toBe(VIDEO_COUNT);
  await button(page, "Undo").click();
  await expectVideoCount(page, VIDEO_COUNT);
  await expect(selected).toHaveCount(3);

  await press(page, "Escape");
  await selectVideos(page, 0);
  await button(selectionBar(page), "Delete").click();
  await button(page, "Dismiss").click();
  await poll(() => api.countVideos()).toBe(VIDEO_COUNT - 1);

  await test.step("rename and delete in the context menu", async () => {
    const card = page.locator("a.card").first();
    await card.focus();
    await press(page, "Shift+F10");
    await expect(menuItem(page, "Open in new tab")).toBeFocused();
    await press(page, "Escape");
    await expect(card).toBeFocused();
    await card.click({ button: "right" });
    await menuItem(page, "Rename").click();
    await page.getByRole("textbox", { name: "Name", exact: true }).fill("Wide.mov");
    await press(page, "Enter");
    await expect(page.getByRole("dialog")).toHaveCount(0);
    await chooseFromMenu(page, "Actions for Wide.mov", "Delete");
    await button(page, "Dismiss").click();
    await poll(() => api.countVideos()).toBe(VIDEO_COUNT - 2);
  });

  await test.step("restore a selection, and empty the trash", async () => {
    await page.getByRole("link", { name: "Trash" }).click();
    await page.getByRole("checkbox", { name: "Select Wide.mov" }).check();
    await button(page, "Restore").click();
    await expect(page.getByRole("checkbox", { name: "Select Wide.mov" })).toHaveCount(0);
    await button(page, "Empty trash").click();
    await button(
      page.getByRole("dialog", { name: "Delete 1 item permanently?" }),
      "Delete permanently",
    ).click();
    await expectText(page, "The trash is empty");
    expect(await api.countVideos()).toBe(VIDEO_COUNT - 1);
  });
});

test(
  "exports the subclips of several videos as one timeline",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    for (const { id, filename } of [videos.main, videos.second])
      await api.post(`/videos/${id}/clips`, { name: `From ${filename}`, in_frame: 3, out_frame: 40 });
    await openLibrary(page);
    await selectVideos(page, 0, 1);
    await chooseForSelection(page, "Export subclips and comments");
    const { name, text } = await download(page, () => menuItem(page, /^OTIO/).click());
    expect(name).toMatch(/\.otio$/);
    for (const { filename } of [videos.main, videos.second]) expect(text).toContain(`From ${filename}`);
  },
);

test(
  "downloads the originals and edit proxies of several videos",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    const selected = [videos.silent, videos.sameCamera];
    const names = [];
    page.on("download", (file) => names.push(file.suggestedFilename()));
    const choose = async (menu, item) => {
      await button(selectionBar(page), menu).click();
      await menuItem(page, item).click();
    };
    await openLibrary(page, "?q=market");
    await selectVideos(page, 0, 1);

    await choose("Download", /^As separate files/);
    await poll(() => names).toEqual(selected.map(({ filename }) => filename));
    await choose("Download", /^As a ZIP archive/);
    await poll(() => names[2]).toBe("videos.zip");

    await choose("Proxies", /^Create H\.264 All-Intra proxies/);
    await expectText(page, "Creating H.264 All-Intra proxies for 2 videos.");
    for (const { id } of selected)
      await poll(() => api.list(`/videos/${id}/proxies`)).toMatchObject([{ status: "ready" }]);
    await choose("Proxies", "Download finished proxies");
    await poll(() => names[3]).toBe("videos proxies.zip");
  },
);

test.describe("with users", () => {
  test.use({ seed: "team" });

  test("a reviewer is offered no actions of an editor", async ({ newPage, node }) => {
    const page = await newPage({ session: node.seed.sessions.kim });
    await openLibrary(page);
    await page.locator("a.card").first().click({ button: "right" });
    await expect(page.getByRole("menuitem")).toHaveText(["Open in new tab", "Copy link"]);
    await expect(button(page, "New bin")).toHaveCount(0);
    await press(page, "Escape");
    await dropFiles(page, [["take.mov", "frames"]]);
    await expectText(page, "You don’t have permission to add files.");
    await runCommand(page, "Import timeline");
    await expectText(page, "Drop a timeline here");
    await expect(page.getByText("take.mov")).toHaveCount(0);

    node.command(["projects", "member", "Library", "kim@studio.example", "none"]);
    await page.goto("/");
    await expectText(page, "You are not in a project yet");
    await expect(page.getByRole("searchbox")).toHaveCount(0);
  });
});
