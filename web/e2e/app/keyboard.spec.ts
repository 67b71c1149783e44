import { expect, poll, test } from "../support/fixtures.mjs";
import { button, enter, heading, holdRequests, press, selectionBar, selectVideos } from "../support/ui.mjs";

test("text typed while a dialog loads goes into its field", async ({ page, api, videos }) => {
  await api.post("/labels", { videos: [videos.main.id], add_tags: ["interview"] });
  const loadLabels = await holdRequests(page, "**/assets/LabelDialog-*.js");
  const loadPalette = await holdRequests(page, "**/assets/Palette-*.js");
  await page.goto("/");
  await selectVideos(page, 0);
  await expect(button(selectionBar(page), "Tags and bins")).toBeVisible();

  // As shortcuts, these keys would rate the video and add it to a string-out.
  await press(page, "t");
  await enter(page, "harbour 3");
  loadLabels();
  await poll(() => api.get(`/videos/${videos.main.id}`)).toMatchObject({
    tags: expect.arrayContaining(["interview", "harbour 3"]),
    rating: 0,
  });
  await expect(page.getByRole("textbox", { name: "Add a tag" })).toBeFocused();
  await press(page, "Escape", "Control+k");
  await enter(page, "jobs");
  loadPalette();
  await expect(heading(page, "Jobs")).toBeVisible();
});
