import { expectAccessible } from "../support/accessibility.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import {
  button,
  download,
  dropFiles,
  expectText,
  openVideo,
  press,
  selectionBar,
  selectVideos,
} from "../support/ui.mjs";

const event = (number, range, file) => `${number}  AX  V  C  ${range} ${range}\n* FROM CLIP NAME: ${file}`;

const EDL = [
  "TITLE: Reel 3",
  event("001", "01:00:01:00 01:00:02:00", "A003_C012.mov"),
  event("002", "01:00:02:00 01:00:03:00", "A003_C011.mov"),
  event("008", "01:00:03:00 01:00:04:00", "Lost.mov"),
  "",
].join("\n");

test("pulls a timeline, and downloads it without its missing event only on request", async ({ page }) => {
  await page.goto("/import");
  await dropFiles(page, [["cut.edl", EDL]]);
  await page.getByRole("checkbox", { name: /^Event 002:/ }).uncheck();
  await button(page, "Pull…").click();

  const dialog = page.getByRole("dialog", { name: "Pull Reel 3" });
  await dialog.getByLabel("Handles").fill("4");
  await dialog.getByLabel("File names").fill("shot_{event}");
  await expectText(dialog.getByRole("table", { name: "Files" }), "shot_001");
  await expectText(dialog, /^1 file, about /);
  await expectText(dialog, "Event 008 · Lost.mov");
  await expect(dialog.getByRole("alert")).toContainText("This pull is incomplete.");
  await expectAccessible(page);

  await button(dialog, "Start pull").click();
  await expectText(dialog, /^1 file ready/);
  await expect(button(dialog, "Download incomplete ZIP")).toBeDisabled();
  await dialog.getByLabel("Download without the missing events").check();
  await expectAccessible(page);

  const { name, text } = await download(page, () => button(dialog, "Download incomplete ZIP").click());
  expect(name).toMatch(/incomplete.*\.zip$/);
  for (const entry of ["shot_001.", ".csv", ".mhl"]) expect(text).toContain(entry);
});

test("pulls the selected subclips, selected videos and a marked range", async ({ page, api, videos }) => {
  for (const { id } of [videos.main, videos.second])
    await api.post(`/videos/${id}/clips`, { name: "Select", in_frame: 30, out_frame: 40 });
  await page.goto("/subclips");
  await selectVideos(page, 0, 1);
  await button(selectionBar(page), "Pull…").click();

  const dialog = page.getByRole("dialog", { name: "Pull 2 subclips" });
  await expectText(dialog, /^2 files, about /);
  await expectText(dialog, "reelmesh pull --subclip");
  await api.post(`/nodes/${NODE_NAME}/drain`, { draining: true });
  await button(dialog, "Start pull").click();
  await expectText(dialog, /^no estimate\. .*draining/);
  await api.post(`/nodes/${NODE_NAME}/drain`, { draining: false });
  await expectText(dialog, /^2 files ready/);
  await expect(dialog.getByRole("alert")).toHaveCount(0);

  const { text } = await download(page, () => button(dialog, "Download ZIP").click());
  for (const source of ["A003_C011_", "A003_C012_"]) expect(text).toContain(source);

  await page.goto("/?q=A003");
  await selectVideos(page, 0, 1);
  await button(selectionBar(page), "Pull…").click();
  await expectText(page.getByRole("dialog", { name: "Pull 2 videos" }), /^2 files, about /);
  await expect(page.getByLabel("Handles")).toHaveCount(0);

  await openVideo(page, videos.main);
  await press(page, "i");
  await expect(page.locator(".player-poster"), "a mark shows its frame").toHaveCount(0);
  await press(page, "Shift+ArrowRight", "i", "Shift+ArrowRight", "o");
  await button(page, "Pull…").click();
  const ofRange = page.getByRole("dialog", { name: "Pull A003_C012" });
  await expectText(ofRange, "A003_C012_01000100.mov");
  await expectText(ofRange, /copied from keyframe to keyframe/);
  await expect(ofRange.getByRole("cell", { name: /^about \d+$/ })).toBeVisible();
});
