import { inEachLayout, expectAccessibleWith } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import {
  button,
  download,
  dropFiles,
  expectText,
  heading,
  menuItem,
  openLibrary,
  press,
  tabTo,
} from "../support/ui.mjs";

const pad = (number, length = 2) => String(number).padStart(length, "0");

const timecode = (frame) =>
  `01:${pad(Math.floor(frame / 1500))}:${pad(Math.floor(frame / 25) % 60)}:${pad(frame % 25)}`;

/** Of every ten events, two are uncertain and two have no video. `shift` and `overhang` are in frames. */
const UNUSUAL_EVENTS = {
  1: { overhang: 101 },
  3: { file: "Market.mov" },
  7: { file: "<b>Lost & found.mov" },
  9: { shift: 3000 },
};

/** All events differ, because the import merges equal ones. */
function edl(count) {
  const events = Array.from({ length: count }, (_, index) => {
    const { file = "A003_C012.mov", shift = 0, overhang = 0 } = UNUSUAL_EVENTS[index % 10] ?? {};
    const [start, end] = [index % 100, 100 + Math.floor(index / 100)];
    const range = `${timecode(start + shift)} ${timecode(end + shift + overhang)}`;
    return `${pad(index + 1, 3)}  AX       V     C        ${range} ${range}\n* FROM CLIP NAME: ${file}`;
  });
  return ["TITLE: Reel 3", "FCM: NON-DROP FRAME", ...events, ""].join("\n");
}

const summary = (page) => page.locator(".cut-views");
const event = (page, number) => page.getByRole("checkbox", { name: new RegExp(`^Event ${pad(number, 3)}:`) });
const chooseFile = (page, name, text) =>
  page.setInputFiles(".drop input", { name, mimeType: "", buffer: Buffer.from(text) });

test.beforeEach(async ({ api, videos }) => {
  for (const { id } of [videos.silent, videos.sameCamera])
    await api.patch(`/videos/${id}`, { filename: "Market.mov" });
});

test("resolves an EDL's events, then makes subclips, files and a new timeline", async ({
  page,
  api,
  videos,
}) => {
  await openLibrary(page);
  // The last event repeats the first, and is listed only once.
  await dropFiles(page, [["cut_v4.edl", `${edl(30)}031${edl(1).split("\n001")[1]}`]]);
  await expect(heading(page, /^cut_v4\.edl/)).toBeVisible();
  await expectText(summary(page), "6 of 30 events need review.");

  await test.step("an event without a video says why and can't be selected", async () => {
    await button(page, "No match 6").click();
    await expect(event(page, 8)).toHaveAccessibleName(/<b>Lost & found\.mov/);
    await tabTo(page, await event(page, 8).getAttribute("aria-label"));
    await expect(event(page, 8)).toHaveAccessibleDescription(/No match/);
    await press(page, "Space");
    await expect(event(page, 8)).not.toBeChecked();
    await press(page, "ArrowDown");
    await expect(event(page, 10)).toBeFocused();
  });

  await test.step("choose among the candidates of uncertain events", async () => {
    await button(page, "Needs review 6").click();
    await event(page, 4).focus();
    await press(page, "Tab", "Space", "ArrowDown");
    await expectText(page.getByRole("status"), "5 of 30 events need review.");
    const second = page.getByRole("radiogroup", { name: "Video for event 004" }).getByRole("radio").nth(1);
    await expect(second).toBeChecked();
    await press(page, "Shift+Tab", "ArrowDown");
    await expect(event(page, 12)).toBeFocused();
    await button(page, "Accept 5 suggestions").click();
    await expectText(summary(page), "6 of 30 events have no matching video.");

    await page
      .getByRole("link", { name: /^Preview this range of/ })
      .first()
      .click();
    await expect(page).toHaveURL(/videos.*in=\d+&out=\d+/);
    await page.goBack();
    await expect(button(page, "Needs review 6")).toHaveAttribute("aria-pressed", "true");
    await expect(second).toBeChecked();
  });

  const bar = page.getByRole("region", { name: "Actions for selected events" });
  await page.getByLabel("Handles").fill("2");
  await button(page, "Create subclips").click();
  await expectText(bar, /^\d+ subclips created/);
  const [first] = (await api.get(`/videos/${videos.main.id}`)).clips;
  expect(first).toMatchObject({ in_frame: 0, out_frame: 102 });

  await test.step("rendering reuses the subclips", async () => {
    await button(page, "All 30").click();
    await page.getByRole("checkbox", { name: "Select all events shown" }).click();
    for (const number of [1, 2]) await event(page, number).check();
    await expectText(bar, "2 selected");
    await button(bar, "Render as files").press("Enter");
    const dialog = page.getByRole("dialog", { name: "Render as files" });
    await expect(dialog.getByRole("combobox", { name: "Format" })).toHaveValue("original");
    await expectText(dialog, /^H\.264, 8-bit 4:2:0/);
    await expect(dialog).not.toContainText("will be replaced");
    await button(dialog, "Render").press("Enter");
    await expectText(bar, "2 subclips already existed.");
    await expectText(bar.getByRole("status"), "2 of 2 files ready");
    await expect(page.getByRole("link", { name: /^Download / })).toHaveCount(2);
    const names = [];
    page.on("download", (file) => names.push(file.suggestedFilename()));
    await button(bar, "Download files").press("Enter");
    await menuItem(page, "As separate files").press("Enter");
    await poll(() => names).toHaveLength(2);
  });

  await button(bar, "Export timeline…").click();
  const dialog = page.getByRole("dialog", { name: "Export timeline" });
  await expectText(dialog, "contains only cuts");
  await expect(dialog.getByLabel("Format")).toHaveValue("edl");
  await dialog.getByLabel("Format").selectOption("otio");
  await dialog.getByLabel("Link to").selectOption("proxies");
  await dialog.getByLabel("Media folder").fill("/Volumes/SAN/");
  const request = page.waitForRequest(/imports\/list.*media=proxies/);
  const { name, text } = await download(page, () => press(page, "Enter"));
  await request;
  expect(name).toMatch(/\.otio$/);
  const { name: title, tracks } = JSON.parse(text);
  expect([title, tracks.children[0].children.length]).toEqual(["Reel 3", 3]);
  expect(text).toContain("/Volumes/SAN/A003_C012");
  await expectText(page, "Timeline exported with 3 events.");

  await bar.getByRole("link", { name: "Go to the first subclip" }).click();
  await expect(page).toHaveURL(`/videos/${videos.main.id}?clip=${first.id}`);
});

test("a mixed drop uploads the media and opens the timelines", { tag: "@long" }, async ({ page, errors }) => {
  errors.allow(/404|422/);
  await page.goto("/upload");
  await expect(page.locator(".drop")).toBeVisible();
  await dropFiles(page, [
    ["take.mp4", "media"],
    ["C0001M01.XML", '<?xml version="1.0"?><NonRealTimeMeta/>'],
    ["reel 1.edl", edl(3)],
    ["reel 2.edl", "nothing"],
  ]);
  await expect(heading(page, /^reel 1\.edl/)).toBeVisible();
  await expectText(summary(page), "1 of 3 events needs review.");
  const uploads = page.getByRole("region", { name: "Uploads" });
  await uploads.getByRole("button", { name: /2/, expanded: false }).click();
  await expect(uploads.getByText("C0001M01.XML").first()).toBeAttached();

  await page.getByLabel("Imported timelines").selectOption("reel 2.edl");
  await expectText(page, "Could not read reel 2.edl");
  await button(page, "Close timeline").click();
  await expect(heading(page, /^reel 1\.edl/)).toBeVisible();
});

test(
  "an EDL without file names applies to a chosen or the open video",
  { tag: "@long" },
  async ({ page, videos }) => {
    const unnamed = edl(1).replace(/^\* FROM CLIP NAME.*\n/m, "");
    await page.goto("/import");
    await chooseFile(page, "selects.edl", unnamed);
    const search = page.getByRole("searchbox", { name: "Search videos" });
    await search.fill("A003_C011");
    await page.getByRole("button", { name: videos.second.filename }).click();
    await expectText(summary(page), "1 event matched.");
    await expect(page.getByRole("link", { name: videos.second.filename }).first()).toBeVisible();
    await expect(search).toHaveCount(0);

    await page.goto(`/videos/${videos.main.id}`);
    await expect(heading(page, videos.main.filename)).toBeVisible();
    await dropFiles(page, [["selects.edl", unnamed]]);
    await expect(page.getByRole("link", { name: videos.main.filename }).first()).toBeVisible();
  },
);

test("renders only the visible part of 10,000 events", { tag: "@long" }, async ({ page }) => {
  await page.goto("/import");
  await chooseFile(page, "season.edl", edl(10_000));
  await expectText(summary(page), "2,000 of 10,000 events need review.");
  await event(page, 1).press("End");
  await expect(event(page, 10_000)).toBeFocused();
  expect(await page.locator(".cuts > .cut").count()).toBeLessThan(60);
  await press(page, "ArrowUp", "Space");
  await expectText(page, "5,999 selected");
  await press(page, "Home");
  await expect(event(page, 1)).toBeFocused();
});

inEachLayout(() => {
  test("timeline import is accessible", async ({ page }) => {
    await page.goto("/import");
    await expectAccessibleWith(page, ".drop");
    await dropFiles(page, [["cut_v4.edl", edl(10)]]);
    await expectAccessibleWith(page, ".cut-picture svg");
    await button(page, "Needs review 2").click();
    await page.getByRole("radio").nth(1).check();
    await expectAccessibleWith(page, "[role=radiogroup]");
    await button(page, "All 10").click();
    await button(page, "Render as files").press("Enter");
    await expectAccessibleWith(page, "dialog select");
    await page.getByRole("combobox", { name: "Format" }).selectOption("instant");
    await button(page, "Render").press("Enter");
    await expectAccessibleWith(page, String.raw`text=/^(\d+) of \1 files ready/`);
    await button(page, "Export timeline…").click();
    await expectAccessibleWith(page, "dialog");
  });
});
