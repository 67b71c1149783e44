import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink, giveName } from "../support/guest.mjs";
import { makeGif, makeImage } from "../support/media.mjs";
import { button, comment, expectFrame, expectText, openVideo, pollVideo, press } from "../support/ui.mjs";

test.use({ seed: "empty" });

const image = (page, name) => page.getByRole("img", { name, exact: true });

async function expectStill(page, name, width) {
  await poll(() => image(page, name).evaluate((image) => image.naturalWidth)).toBe(width);
  await expect(page.locator("video")).toHaveCount(0);
  await expect(page.getByRole("slider", { name: "Position" })).toHaveCount(0);
  await expect(page.getByText(/\d\d:\d\d:\d\d:\d\d/)).toHaveCount(0);
}

/** Drags between two points, which are given as fractions of an element's size. */
async function drag(page, selector, from, to) {
  const { x, y, width, height } = await page.locator(selector).boundingBox();
  await page.mouse.move(x + width * from[0], y + height * from[1]);
  await page.mouse.down();
  await page.mouse.move(x + width * to[0], y + height * to[1], { steps: 4 });
  await page.mouse.up();
}

test("a photo is uploaded, commented on, and reviewed by a guest", async ({ page, newPage, node, api }) => {
  const file = await makeImage(`${node.folder}/location.jpg`, "2400x1600");
  await page.goto("/upload");
  await page.getByTestId("file-picker").setInputFiles(file);
  const id = await page.locator(".upload-row[data-phase=done][data-video]").getAttribute("data-video");
  const photo = await api.waitForVideo(id);
  const stored = poll(() => api.list(`/videos/${id}/markers`));
  await page.getByTestId("open-video").click();
  await expectStill(page, "location.jpg", 2400);
  await expect(page.getByRole("tab")).toHaveText([/Comments/, /Info/]);

  await test.step("zoom to 100% and pan", async () => {
    const scrollLeft = () => page.locator(".still-scroll").evaluate((view) => view.scrollLeft);
    await button(page, "Zoom to 100%").click();
    await expect(image(page, "location.jpg")).toHaveCSS("width", "2400px");
    const before = await scrollLeft();
    await drag(page, ".still", [0.6, 0.5], [0.4, 0.5]);
    await poll(scrollLeft).toBeGreaterThan(before + 50);
    await press(page, "-");
    await poll(scrollLeft).toBe(0);
  });

  await test.step("comment and draw", async () => {
    await page.getByRole("textbox", { name: "Comment on this image" }).fill("Remove the cable");
    await button(page, "Draw").click();
    await button(page, "Arrow").click();
    await drag(page, "[data-board]", [0.3, 0.4], [0.5, 0.6]);
    await page.getByRole("checkbox", { name: "Visible to guests" }).check();
    await button(page, "Add comment").click();
    await stored.toMatchObject([{ in_frame: 0, shared: true, strokes: [{ shape: "arrow" }] }]);
    await expect(comment(page, "Remove the cable")).toBeVisible();
    await expect(page.locator(".still .drawings")).toBeVisible();
    await expectStill(page, "location.jpg", 2400);
    await expectAccessible(page);
    await button(page, "Show drawings").click();
    await expect(page.locator(".still .drawings")).toHaveCount(0);
  });

  await test.step("a guest sees the drawing, comments and approves", async () => {
    const guest = await newPage();
    await guest.goto((await createLink(api, [photo], { verdicts: true, download: ["original"] })).url);
    await expectStill(guest, "location.jpg", 2400);
    await expectText(guest, "Remove the cable");
    await expect(guest.getByRole("img", { name: /^Drawing by/ })).toBeVisible();
    await expect(guest.getByRole("link", { name: /^location\.jpg/ })).toBeVisible();
    await button(guest, "Draw on image").click();
    await button(guest, "Box").click();
    await drag(guest, "[data-board]", [0.4, 0.4], [0.6, 0.6]);
    await guest.getByRole("textbox", { name: "Comment on this image" }).fill("And this sign");
    await button(guest, "Send").click();
    await giveName(guest, "Ann");
    await stored.toContainEqual(
      expect.objectContaining({ author: "Ann", strokes: [expect.objectContaining({ shape: "box" })] }),
    );
    await expectAccessible(guest);
    await button(guest, "Approve").click();
    await poll(async () => (await api.get(`/videos/${id}`)).review).toBe("approved");
  });
});

test(
  "two stills are compared at the same zoom and position",
  { tag: "@long" },
  async ({ page, node, api }) => {
    const upload = async (name, size) =>
      api.waitForVideo(await api.upload(await makeImage(`${node.folder}/${name}`, size)));
    const older = await upload("poster_v1.png", "1200x800");
    const newer = await upload("poster_v2.png", "2400x1600");
    await page.goto(`/videos/${newer.id}?compare=${older.id}`);
    await expectStill(page, "poster_v1.png", 1200);
    await button(page, "Zoom to 100%").click();
    await expect(image(page, "poster_v1.png")).toHaveCSS("width", "2400px");
    const positions = () => page.$$eval(".still-scroll", (views) => views.map((view) => view.scrollLeft));
    const [left] = await positions();
    expect(left).toBeGreaterThan(0);
    await poll(positions).toEqual([left, left]);
  },
);

test("an animated GIF plays", { tag: "@long" }, async ({ page, node, api }) => {
  const gif = await api.waitForVideo(await api.upload(await makeGif(`${node.folder}/loop.gif`)));
  await openVideo(page, gif);
  await button(page, "Play").first().click();
  await pollVideo(page, "currentTime").toBeGreaterThan(0.3);
  await press(page, "k", "End");
  await expectFrame(page, 29);
  await page.getByRole("link", { name: "Library", exact: true }).click();
  await button(page, "List").click();
  await expectText(page.locator("a.row"), "160×90 · 10 fps · GIF");
});
