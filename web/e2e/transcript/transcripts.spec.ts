import type { Page } from "@playwright/test";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { createLink, openLink } from "../support/guest.mjs";
import { screenshot } from "../support/page.mjs";
import {
  button,
  download,
  dropFiles,
  expectFrame,
  expectText,
  navigate,
  openVideo,
  press,
} from "../support/ui.mjs";

const SRT = `1
00:00:01,000 --> 00:00:02,000
Good morning.

2
00:00:03,000 --> 00:00:04,000
The lighthouse is closd.

3
00:00:05,000 --> 00:00:06,000
We sail at <i>noon</i>.

4
00:00:20,000 --> 00:00:21,000
After the end.
`;
const CORRECTED = "The lighthouse is closed.";

const subtitles = (page: Page) => page.locator(".subtitles p");

/** An item starts with a handle of three frames before its words. */
async function stepPastHandle(page: Page) {
  for (let step = 0; step < 5; step += 1) await button(page, "Next frame").click();
}

test("from a dropped subtitle file to a sentence in a shared string-out", async ({
  page,
  newPage,
  api,
  videos,
  errors,
}) => {
  const path = `/videos/${videos.main.id}`;
  const text = page.getByRole("group", { name: "Transcript text" });

  await test.step("import", async () => {
    await openVideo(page, videos.main);
    await page.getByRole("tab", { name: "Transcript" }).click();
    await expectText(page, "This video has no transcript.");
    await dropFiles(page, [["interview.en.srt", SRT]]);
    await expect(text.locator("p")).toHaveText([
      "Good morning.",
      /closd/,
      "We sail at noon.",
      "After the end.",
    ]);
    await expect(page.locator(".transcript-warning")).toBeVisible();
    await expect(page.locator(".upload-row")).toHaveCount(0);
    await expect(page.getByText(/^Language: /)).toHaveText("Language: English");
  });

  await test.step("a replacement is previewed and undone", async () => {
    await button(page, "Transcript actions").click();
    await page.getByRole("menuitem", { name: "Find and replace" }).click();
    await page.getByLabel("Find", { exact: true }).fill("noon");
    await page.getByLabel("Replace with").fill("dawn");
    await expect(page.getByRole("dialog")).toContainText("We sail at dawn.");
    await button(page, "Replace all").click();
    await expect(text).toContainText("We sail at dawn.");
    await button(page, "Undo").click();
    await expect(text).toContainText("We sail at noon.");
  });

  await test.step("a search opens the video at the words", async () => {
    await poll(() => api.countVideos("q=lighthouse")).toBe(1);
    await navigate(page, "/?q=lighthouse");
    await page.locator(".mark-match mark", { hasText: "lighthouse" }).click();
    await expect(text.locator("[aria-current]")).toContainText("lighthouse");
    await text.getByText("We sail").click();
    await expect(text.locator("[aria-current]")).toContainText("noon");
  });

  await test.step("a correction survives a conflict, and reaches the player", async () => {
    errors.allow(/409/);
    await button(page, "Subtitles: Off").click();
    await page.getByRole("menuitemradio", { name: "English" }).click();
    for (const width of [1280, 1440]) {
      await page.setViewportSize({ width, height: 900 });
      expect((await page.locator(".player-row").boundingBox())?.height, "one line").toBeLessThan(60);
    }
    await text.getByText("lighthouse").click();
    await expect(text.locator("[aria-current]")).toContainText("lighthouse");
    await button(page, "Correct").click();
    const field = page.getByRole("textbox", { name: /^Text at/ });
    await field.fill(CORRECTED);
    await page.getByLabel("Speaker", { exact: true }).fill("Ana");
    await page.getByRole("tab", { name: "Comments" }).click();
    await page.getByRole("tab", { name: "Transcript" }).click();
    const [{ id }] = await api.list(`${path}/transcripts`);
    const cues = [
      { start_ms: 1000, end_ms: 2000, text: "" },
      { start_ms: 3000, end_ms: 4000, speaker: "Ben" },
    ];
    await api.patch(`${path}/transcripts/${id}`, { cues });
    await field.press("Enter");
    await expectText(page, "while you were editing it. Its speaker is now “Ben”.");
    await expect(text.locator("p").first()).toHaveText("Deleted");
    await expect(field).toHaveValue(CORRECTED);
    await field.press("Enter");
    await expect(text.locator("[data-speaker=Ana]")).toHaveText(CORRECTED);
    await text.getByText("lighthouse").click();
    await expectFrame(page, 75);
    await expect(subtitles(page)).toHaveText(CORRECTED);
    const [cue, timeline] = [
      await subtitles(page).boundingBox(),
      await page.locator(".timeline").boundingBox(),
    ];
    expect(timeline.y - cue.y - cue.height, "the gap above the timeline").toBeGreaterThan(20);
  });

  await test.step("selected text becomes a subclip and an item", async () => {
    await text.getByText("lighthouse").selectText();
    await expect(button(page, "Save subclip")).toBeEnabled();
    await expectAccessible(page);
    await screenshot(page, "transcript");
    await text.getByText("After the end").selectText();
    await expect(button(page, "Save subclip")).toBeDisabled();
    await expect(page.locator(".transcript-note")).toContainText("can’t be cut");
    await text.focus();
    await press(page, "r");
    await expect(page.getByRole("dialog")).toBeHidden();
    await text.getByText("lighthouse").selectText();
    await button(page, "Save subclip").click();
    await expectText(page, `Saved “${CORRECTED}”`);
    await text.focus();
    await press(page, "r");
    await button(page, "Add").click();
    await expectText(page, "Added 1 item to Selects.");
    await expect(page.getByRole("dialog")).toBeHidden();

    await text.focus();
    await press(page, "ArrowDown");
    await expect(text.locator("[aria-current]")).toContainText("noon");
    await press(page, "Shift+ArrowRight");
    await expect(button(page, "Save subclip")).toBeEnabled();
    await press(page, "r");
    await expectText(page, "It now has 2 items.");
    const [{ id }] = await api.list("/stringouts");
    expect((await api.get(`/stringouts/${id}`)).items).toMatchObject([
      { source: { name: CORRECTED, in_frame: 72, out_frame: 105 } },
      { source: { name: expect.not.stringContaining("sail"), in_frame: 122, out_frame: 155 } },
    ]);

    await page.getByRole("link", { name: "Open", exact: true }).click();
    await expect(page.locator(".stringout-frame")).toBeVisible();
    await stepPastHandle(page);
    await expect(subtitles(page)).toHaveText(CORRECTED);
    await button(page, "Export").click();
    expect((await download(page, () => button(page, "SRT").click())).text).toContain("00:00:00,120 --> ");
  });

  await test.step("a search shows both the subclip and the spoken words", async () => {
    await poll(async () => (await api.list("/videos?q=closed"))[0]?.spoken_matches?.length).toBe(1);
    await navigate(page, "/?q=closed");
    await expect(page.locator(".mark-match")).toHaveCount(2);
    await expect(page.locator(".match-spoken mark")).toBeInViewport({ ratio: 0.95 });
    await page.locator(".match-spoken mark").click();
    await expect(text.locator("[aria-current]")).toHaveText(CORRECTED);
  });

  await test.step("a subtitle file without a video needs attention", async () => {
    await navigate(page, "/");
    await expect(page.locator("a.card").first()).toBeVisible();
    await dropFiles(page, [["unmatched.srt", SRT.replace("noon", "six")]]);
    await expectText(page, "1 needs attention");
    await expectText(page, "To attach it, drop the file");
  });

  await test.step("search results become sentences, and the string-out reads as text", async () => {
    await navigate(page, "/?q=noon");
    await button(page, "Add sentences to string-out").click();
    await button(page, "Add").click();
    await expectText(page, "It now has 3 items.");
    await page.getByRole("link", { name: "Open", exact: true }).click();
    await expect(page.locator(".stringout-item").last()).toContainText("We sail at noon.");

    await page.getByRole("tab", { name: "Transcript" }).click();
    const paragraphs = page.locator(".stringout-text li");
    await expect(paragraphs).toContainText([CORRECTED, "at noon", "at noon"]);
    await paragraphs.last().getByText("at noon").click();
    await expect(paragraphs.last()).toHaveAttribute("aria-current", "true");
    await screenshot(page, "stringout-transcript");
  });

  await test.step("the Export dialog warns of an item without a transcript", async () => {
    const [{ id }] = await api.list("/stringouts");
    await api.post(`/stringouts/${id}/items`, { items: [{ video: videos.second.id }] });
    await button(page, "Export").click();
    await expect(page.locator(".export-warning")).toContainText("omits 1 item");
    await expect(page.locator(".export-warning")).toContainText(videos.second.filename);
  });

  await test.step("a guest turns subtitles on", async () => {
    const [stringout] = await api.list("/stringouts");
    const guest = await newPage(PHONE);
    await openLink(guest, (await createLink(api, [], { stringouts: [stringout.id] })).url);
    await guest.getByRole("combobox", { name: "Subtitles" }).selectOption({ label: "English" });
    await stepPastHandle(guest);
    await expect(subtitles(guest)).toHaveText(CORRECTED);
    await expectAccessible(guest);
  });
});
