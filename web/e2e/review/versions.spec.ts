import { readFileSync } from "node:fs";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { shownFrame } from "../support/page.mjs";
import {
  button,
  chooseForSelection,
  chooseFromMenu,
  dropFiles,
  enter,
  expectFrame,
  expectText,
  navigate,
  openLibrary,
  openVideo,
  press,
  selectVideos,
} from "../support/ui.mjs";

test(
  "suggests the next version by file name, and stacks and unstacks versions",
  { tag: "@long" },
  async ({ page, node, api, videos }) => {
    const { second: older, main: newer } = videos;
    await api.patch(`/videos/${older.id}`, { filename: "cut_v3.mov" });
    await api.patch(`/videos/${newer.id}`, { filename: "cut_v4.mov" });
    const versions = poll(async () => (await api.get(`/videos/${newer.id}`)).versions);

    await page.goto(`/videos/${newer.id}`);
    const question = page.getByRole("group", { name: "Is this a new version of cut_v3.mov?" });
    await button(question, "No").click();
    await expect(question).toHaveCount(0);
    await page.reload();
    await expect(page.getByRole("tab", { name: /^Comments/ })).toBeVisible();
    await expect(question, "the answer is remembered").toHaveCount(0);

    await page.evaluate(() => localStorage.clear());
    await page.reload();
    await expect(question).toBeVisible();
    await expectAccessible(page);
    await button(question, "Yes").press("Enter");
    await chooseFromMenu(page, "Version 2 of 2", /^Remove from version stack/);
    await expect(button(page, "Version 2 of 2")).toHaveCount(0);
    await press(page, "Control+z");
    await chooseFromMenu(page, "Version 2 of 2", /^Version 1/);
    await expect(button(page, "Version 1 of 2")).toBeVisible();
    await expect(page).toHaveURL(new RegExp(older.id));

    await test.step("the library lists the newest version, and a search finds the others", async () => {
      const olderCard = page.locator("a.card", { hasText: "cut_v3.mov" });
      await openLibrary(page);
      await expect(olderCard).toHaveCount(0);
      await openLibrary(page, "?q=cut_v3");
      await expect(olderCard).toBeVisible();
    });

    await test.step("stack a selection", async () => {
      await api.delete(`/videos/${newer.id}/versions`);
      await openLibrary(page, "?q=cut_v");
      await selectVideos(page, 0, 1);
      await chooseForSelection(page, "Stack as versions");
      await expectText(page, "cut_v4.mov is now a new version of cut_v3.mov.");
      await versions.toBe(2);
      await button(page, "Undo").click();
      await versions.toBe(1);
    });

    await test.step("stack an upload", async () => {
      await page.goto("/upload");
      await page
        .getByTestId("file-picker")
        .setInputFiles(await makeVideo(`${node.folder}/cut_v5.mov`, { seconds: 1 }));
      const row = page.locator(".upload-row", { hasText: "cut_v5.mov" });
      await expectText(row, "Is this a new version of cut_v4.mov?");
      await button(row, "Yes").click();
      await expectText(page, "cut_v5.mov is now a new version of cut_v4.mov.");
    });
  },
);

test.describe("with users", () => {
  test.use({ seed: "team" });

  test(
    "uploads new versions to the video's project",
    { tag: "@long" },
    async ({ page, node, api, videos }) => {
      const coast = (await api.list("/projects")).find(({ name }) => name === "Coast");
      await api.post(`/projects/${coast.id}/videos`, { videos: [videos.main.id] });
      await openVideo(page, videos.main);
      const chooser = page.waitForEvent("filechooser");
      await chooseFromMenu(page, "More actions", "Upload new version");
      await (await chooser).setFiles(await makeVideo(`${node.folder}/graded.mov`, { seconds: 1 }));
      await expectText(page, "graded.mov is now a new version of A003_C012.mov.");
      await expect(button(page, "Version 2 of 2")).toBeVisible();

      // The page stays on a version that has a draft comment.
      await page.locator("#comment").fill("Too dark");
      const file = await makeVideo(`${node.folder}/mixed.mov`, { seconds: 2 });
      await dropFiles(page, [["mixed.mov", readFileSync(file)]]);
      await button(page.getByRole("dialog"), "Add as new version").click();
      await expectText(page, "mixed.mov is now a new version of graded.mov.");
      await expect(button(page, "Version 2 of 3")).toBeVisible();
      await expect(page.locator("#comment")).toHaveValue("Too dark");
    },
  );
});

test("approves, requests changes and asks for approval", async ({ page, api, videos }) => {
  const path = `/videos/${videos.main.id}`;
  const approvals = poll(async () => (await api.get(path)).verdicts);
  const section = page.getByRole("region", { name: "Approvals" });
  await openVideo(page, videos.main);
  await expect(section).toHaveCount(0);
  await page.getByRole("textbox", { name: /^Comment at/ }).focus();
  await expect(page.locator(".player-poster"), "a comment's frame replaces the poster").toHaveCount(0);
  await chooseFromMenu(page, "More actions", "Approve or request changes");
  await button(section, "Approve").press("Enter");
  await enter(page, "Ana");
  await expectText(section, "Ana approved");
  await approvals.toMatchObject([{ name: "Ana", decision: "approved" }]);
  await button(section, "Request changes").press("Enter");
  await expectText(section, "Ana requested changes");
  await approvals.toMatchObject([{ name: "Ana", decision: "needs_changes" }]);
  await expectAccessible(page);

  await navigate(page, "/?q=A003");
  await expectText(page.locator("a.card").first(), "Changes requested");
  await expectAccessible(page);

  await navigate(page, path);
  await section.getByRole("button", { name: "Request changes", pressed: true }).press("Enter");
  await approvals.toEqual([]);
  await button(section, /^Request approval/).press("Enter");
  await enter(page, "Ruth");
  const stopWaiting = button(section, "Cancel approval request for Ruth");
  await expect(stopWaiting).toBeVisible();
  await expectAccessible(page);

  await navigate(page, "/?review=waiting");
  await expect(page.locator("a.card")).toHaveText([/Awaiting Ruth/]);
  await navigate(page, path);
  await stopWaiting.press("Enter");
  await expect(stopWaiting).toHaveCount(0);
});

test("compares two versions frame by frame", async ({ page, api, videos }) => {
  const { second: older, main: newer } = videos;
  await api.post(`/videos/${older.id}/versions`, { video: newer.id });
  await openVideo(page, newer);
  await chooseFromMenu(page, "Version 2 of 2", "Compare with version 1");
  const bar = page.getByRole("region", { name: "Comparison" });
  await expect(bar).toBeVisible();
  await expect(page.locator(".compare-label")).toHaveText([/^Version 2 A003_C012/, /^Version 1 A003_C011/]);
  const other = page.locator(".compare-video");
  const otherFrame = () =>
    other.evaluate((video) =>
      video.seeking || video.readyState < 2 ? -1 : Math.floor(video.currentTime * 25),
    );
  const both = (name) =>
    poll(() => page.$$eval("video", (all, name) => all.map((video) => video[name]), name));

  await press(page, "Home", "Shift+ArrowRight", "ArrowRight", "ArrowRight");
  await expectFrame(page, 27);
  await poll(otherFrame).toBe(27);
  await bar.getByLabel("Offset in frames").fill("10");
  await poll(otherFrame).toBe(37);
  await expectText(bar, "Version 1: frame 37");
  const path = `/videos/${newer.id}?frame=27&compare=${older.id}`;
  await expect(page).toHaveURL(path);
  await expectAccessible(page, "side by side");

  await button(bar, "Wipe").press("Enter");
  const divider = page.getByRole("slider", { name: "Wipe position" });
  await divider.press("ArrowLeft");
  await expect(divider).toHaveValue("49");
  await expectAccessible(page, "wipe");

  await bar.getByLabel("Audio").selectOption("Version 1");
  await both("muted").toEqual([true, false]);
  await bar.getByLabel("Audio").selectOption("Version 2");
  await both("muted").toEqual([false, true]);

  await press(page, "l");
  await both("paused").toEqual([false, false]);
  await press(page, "k");
  await both("paused").toEqual([true, true]);
  await poll(async () => (await otherFrame()) - Math.min((await shownFrame(page)) + 10, 199)).toBe(0);

  await button(bar, "Close comparison").press("Enter");
  await expect(other).toHaveCount(0);
  await page.goto(path);
  await expect(bar).toBeVisible();
});
