import { expect, poll, test } from "../support/fixtures.mjs";
import { playable, shownFrame } from "../support/page.mjs";
import {
  button,
  chooseFromMenu,
  download,
  enter,
  expectFrame,
  expectText,
  expectVideoCount,
  openLibrary,
  openVideo,
  pollVideo,
  press,
  tabTo,
} from "../support/ui.mjs";

/** A new subclip's row can appear before the response, which clears the marks. */
async function expectSaved(page, count) {
  await expect(page.locator(".clip")).toHaveCount(count);
  await expect(page.getByRole("textbox", { name: "Name" })).toBeDisabled();
}

/** Creates a subclip of one second at a tenth of the video, with the suggested name. */
async function addSubclip(page, tenth) {
  const count = await page.locator(".clip").count();
  await press(page, `Shift+Digit${tenth}`, "i", "Shift+ArrowRight", "o", "Enter");
  await expect(page.getByRole("textbox", { name: "Name" })).toBeFocused();
  await press(page, "Enter");
  await expectSaved(page, count + 1);
}

test("creates, renames, renders, deletes and exports subclips with the keyboard", async ({
  page,
  api,
  videos,
}) => {
  const clips = async () => (await api.get(`/videos/${videos.main.id}`)).clips;
  await openLibrary(page);
  await press(page, "/");
  await page.keyboard.type("A003_C012");
  await expectVideoCount(page, 1);
  await press(page, "Enter", "Enter");
  await playable(page);

  await press(page, "Home", ...Array(10).fill("ArrowRight"));
  await expectFrame(page, 10);
  await press(page, "i", "Shift+ArrowRight", "Shift+ArrowRight", "ArrowLeft", "o");
  await expectFrame(page, 59);
  await press(page, "Enter");
  await enter(page, "Harbour, wide");
  await poll(clips).toMatchObject([{ name: "Harbour, wide", in_frame: 10, out_frame: 60, mode: "smart" }]);
  await expectSaved(page, 1);

  for (const tenth of [0, 4, 8]) await addSubclip(page, tenth);
  await poll(async () => new Set((await clips()).map(({ name }) => name)).size, "distinct names").toBe(4);

  await tabTo(page, "Play Harbour, wide");
  await press(page, "F2");
  await enter(page, "Harbour at dawn");
  await poll(clips).toContainEqual(expect.objectContaining({ name: "Harbour at dawn" }));
  await tabTo(page, "Render Harbour at dawn");
  await press(page, "Enter");
  await expect(page.getByRole("combobox", { name: "Format" })).toHaveValue("original");
  await button(page.getByRole("dialog"), "Render").press("Enter");
  await expect(page.getByRole("link", { name: /^Download Harbour at dawn/ })).toBeVisible();
  await expect(button(page, "Change format of Harbour at dawn")).toBeFocused();

  await tabTo(page, "Actions for Harbour at dawn");
  await press(page, "Enter", "End", "Enter");
  await expect(page.locator(".clip")).toHaveCount(3);
  await press(page, "Control+z");
  await expect(page.locator(".clip")).toHaveCount(4);

  await expect(page.locator(".clip", { hasText: "Harbour at dawn" })).toContainText(
    "01:00:00:10 – 01:00:02:09",
  );

  const exportAs = async (nle, format) => {
    await press(page, "e");
    if (nle !== "Current frame")
      await page.getByRole("combobox", { name: "Editing software" }).selectOption(nle);
    const file = await download(page, () =>
      button(page.getByRole("group", { name: nle }), format).press("Enter"),
    );
    await expect(page.getByRole("dialog")).toHaveCount(0);
    return file;
  };
  expect((await exportAs("Current frame", "Download still (PNG)")).name).toBe("A003_C012_01-00-07-10.png");
  expect((await exportAs("DaVinci Resolve", "FCPXML")).name).toBe("A003_C012_resolve.fcpxml");
  const { name, text } = await exportAs("Media Composer", "EDL");
  expect(name).toMatch(/^A003_C012.*\.edl$/);
  expect(text.match(/^\d{3} /gm)).toHaveLength(4);
  expect(text).toContain("Harbour at dawn");

  await test.step("the export dialog remembers the media folder", async () => {
    await press(page, "e");
    await page.getByRole("textbox", { name: "Media folder" }).fill("/Volumes/SAN");
    await page.keyboard.press("Escape");
    await expect(page.getByRole("dialog")).toHaveCount(0);
    expect((await exportAs("Premiere Pro", "FCP 7 XML")).text).toContain("file://localhost/Volumes/SAN/");
  });

  await test.step("renaming the video keeps its extension", async () => {
    await chooseFromMenu(page, "More actions", "Rename");
    await enter(page, "A003 final");
    await poll(() => api.get(`/videos/${videos.main.id}`)).toMatchObject({ filename: "A003 final.mov" });
  });
});

test("plays, loops and trims a subclip", { tag: "@long" }, async ({ page, api, videos }) => {
  const { id } = await api.post(`/videos/${videos.main.id}/clips`, {
    name: "Short",
    in_frame: 30,
    out_frame: 42,
  });
  const outFrame = poll(async () => (await api.get(`/clips/${id}`)).out_frame);
  await openVideo(page, videos.main);
  await page.getByRole("tab", { name: "Subclips" }).click();

  await test.step("playback stops at the out point and can continue", async () => {
    await button(page, "Play Short").click();
    await expectFrame(page, 41);
    await pollVideo(page, "paused").toBe(true);
    await press(page, "Space");
    await poll(() => shownFrame(page)).toBeGreaterThan(45);
    await press(page, "k");
  });

  await test.step("trim with undo", async () => {
    await press(page, "Home", "ArrowDown", "ArrowDown");
    await expectFrame(page, 41);
    await page.keyboard.down("k");
    await press(page, "j", "j");
    await page.keyboard.up("k");
    await expectFrame(page, 39);
    await press(page, "w");
    await outFrame.toBe(40);
    await expectText(page, "Trimmed “Short”");
    await press(page, "Control+z");
    await outFrame.toBe(42);
  });

  await test.step("a loop stays inside the subclip", async () => {
    await press(page, "Home", "n", "p");
    const isInside = (frame) => frame >= 30 && frame < 42;
    await poll(async () => isInside(await shownFrame(page))).toBe(true);
    const frames = [];
    await poll(async () => {
      frames.push(await shownFrame(page));
      return frames.filter((frame, index) => frame < frames[index - 1]).length;
    }, "completed loops").toBeGreaterThanOrEqual(2);
    expect(frames.filter((frame) => !isInside(frame))).toEqual([]);
  });
});

test("reorders subclips and zooms the timeline", { tag: "@long" }, async ({ page, api, videos }) => {
  const order = poll(async () =>
    (await api.get(`/videos/${videos.main.id}`)).clips.map(({ name }) => name.at(-1)).join(""),
  );
  await openVideo(page, videos.main);
  for (const tenth of [1, 3, 5]) await addSubclip(page, tenth);
  await order.toBe("123");
  await button(page, /^Play .*03$/).press("Alt+ArrowUp");
  await order.toBe("132");
  await expect(page.getByText("moved to position 2 of 3")).toBeAttached();
  await page.locator(".clip-grip").first().dragTo(page.locator(".clip").nth(2));
  await order.toBe("321");
  await button(page, "Sort by in point").click();
  await order.toBe("123");

  const clipWidth = () =>
    page
      .locator(".timeline-clip")
      .first()
      .evaluate((clip) => clip.clientWidth);
  const before = await clipWidth();
  await press(page, "Shift+1", "+", "+");
  await poll(clipWidth).toBeGreaterThan(before * 2);
  await press(page, "-", "-", "-");
  await poll(clipWidth).toBe(before);
});
