import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import {
  button,
  download,
  enter,
  expectFrame,
  expectVideoCount,
  navigate,
  openLibrary,
  press,
  selectVideos,
} from "../support/ui.mjs";

test("rates and describes videos, and opens a search result at its comment", async ({
  page,
  api,
  videos,
}) => {
  const ratings = () => poll(async () => (await api.list("/videos?limit=3")).map(({ rating }) => rating));
  await api.post(`/videos/${videos.main.id}/markers`, { text: "The boom is in shot", in_frame: 30 });
  await openLibrary(page, "?rating=0&status=ready");
  const card = page.locator("a.card").first();
  await card.press("4");
  await expectVideoCount(page, 5);
  await expect(card, "the next unrated video has the focus").toBeFocused();
  await press(page, "t");
  await enter(page, "x1");
  await poll(() => api.countVideos("tags=x1"), "T applies to the focused video").toBe(1);
  await expect(page.getByText("Tag x1 added to 1 item.")).toBeVisible();
  await press(page, "Escape");
  await expect(card).toBeFocused();
  await press(page, "x", "Shift+ArrowRight", "2");
  await expect(page.getByText("Rated 2 items 2 stars.")).toBeVisible();
  await ratings().toEqual([4, 2, 2]);
  await press(page, "Control+z");
  await ratings().toEqual([4, 0, 0]);

  await openLibrary(page, "?q=boom+shot");
  await api.post("/ratings", { videos: [videos.main.id], rating: 3 });
  await expect(card.getByRole("img", { name: "3 stars" })).toBeVisible();
  await expect(card, "an event keeps the match").toContainText("01:00:01:05 The boom is in shot");
  await card.click();
  await expectFrame(page, 30);
  await press(page, "5");
  await ratings().toEqual([5, 0, 0]);
  await expectFrame(page, 30);
  await page.getByRole("tab", { name: "Info" }).click();
  await page.getByRole("textbox", { name: "Description" }).focus();
  await enter(page, "Pier 1");
  await poll(() => api.countVideos("q=pier&rating=5")).toBe(1);

  await button(page, "Download").click();
  const file = await download(page, () => page.getByRole("link", { name: /^MP4/ }).first().click());
  expect(file.name).toMatch(/^A003_C012.*\.mp4$/);
});

test("collects subclips and search results in a string-out, and empties the trash", async ({
  page,
  api,
  videos,
}) => {
  for (const [name, video] of [
    ["Boat wide", videos.main],
    ["Gulls", videos.main],
    ["Boat close", videos.second],
  ])
    await api.post(`/videos/${video.id}/clips`, { name, in_frame: 60, out_frame: 100 });
  await page.goto("/subclips");
  await page.getByRole("searchbox").fill("boat");
  await expect(page.locator(".row-title")).toHaveText(["Boat close", "Boat wide"]);
  await expect(page.locator(".scrub")).toHaveCount(2);
  await selectVideos(page, 0, 1);
  await expectAccessible(page);
  await press(page, "r");
  const dialog = page.getByRole("dialog", { name: "Add to string-out" });
  await dialog.getByRole("textbox", { name: "Name" }).fill("Boats");
  await button(dialog, "Add").click();
  await expect(dialog).toBeHidden();

  await openLibrary(page, "?q=market&sort=filename");
  await button(page, "Add all to string-out").click();
  await button(dialog, "Add").click();
  const path = `/stringouts/${(await api.list("/stringouts"))[0].id}`;
  await poll(async () => (await api.list(path)).map(({ source }) => source.name)).toEqual([
    "Boat wide",
    "Boat close",
    "Market evening.mov",
    "Market morning.mov",
  ]);

  await api.delete(path);
  await api.delete(`/videos/${videos.log.id}`);
  for (const { id } of (await api.get(`/videos/${videos.main.id}`)).clips) await api.delete(`/clips/${id}`);
  await navigate(page, "/trash");
  await expect(page.locator(".trash-row")).toHaveCount(4);
  await button(page.getByRole("region", { name: "Subclips" }), "Restore: Gulls").click();
  await expect(page.locator(".trash-row")).toHaveCount(3);
  await poll(() => page.$eval(".trash-row img[src*=trash]", (image) => image.naturalWidth)).toBeGreaterThan(
    0,
  );
  await button(page, "Empty trash").click();
  await button(page.getByRole("dialog"), "Delete permanently").click();
  await expect(page.getByText("The trash is empty")).toBeVisible();
});
