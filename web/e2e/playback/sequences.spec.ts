import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { exrFrame, framePath } from "../../../tests/support/sequences/frames.mjs";
import { expectAccessible, inEachLayout } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink, giveName, openLink } from "../support/guest.mjs";
import { makeFrames, PATTERN, uploadFrames } from "../support/sequence.mjs";
import {
  button,
  comment,
  download,
  enter,
  expectText,
  menuItem,
  navigate,
  pollVideo,
  press,
  selectionBar,
  selectVideos,
  showVideo,
} from "../support/ui.mjs";

test.use({ seed: "empty" });

const WITH_GAP = [1001, 1002, 1003, 1005, 1006];
const MISSING = "Frame 1004 is missing. The previous frame is held.";

const counter = (page) => page.getByTestId("timecode");
const missingMarks = (page) => page.locator(".held-marks [data-kind=missing]");
const commentField = (page) => page.getByRole("textbox", { name: /^Comment at/ });

async function uploadShot({ page, api, node }) {
  const frames = await makeFrames(node.folder);
  const id = await uploadFrames(page, frames(...WITH_GAP));
  await api.waitForVideo(id);
  return { id, frames };
}

async function goTo(page, text) {
  await counter(page).click();
  await expect(page.getByRole("textbox", { name: /^Frame\./ })).toBeFocused();
  await enter(page, text);
}

test("frames become one video that shows their numbers and gaps", async ({ page, api, node, errors }) => {
  const { id, frames } = await uploadShot({ page, api, node });
  await expect(page.locator(".upload-row")).toHaveCount(1);
  await expectText(page, "Frames 1001–1006 (5 files)");
  await navigate(page, "/");
  await expectText(page.locator("a.card", { hasText: PATTERN }), "1001–1006 · 1 missing");
  await selectVideos(page, 0);
  await expect(button(selectionBar(page), "Download")).toBeVisible();

  await showVideo(page, { id });
  await expect(counter(page)).toHaveText("1001");
  await commentField(page).focus();
  await expect(page.locator(".player-poster"), "the poster is a later frame").toHaveCount(0);
  await expect(counter(page)).toHaveText("1001");
  await expect(missingMarks(page)).toHaveAttribute("d", "M3 0H4V1H3Z");
  await goTo(page, "1004");
  await expectText(page, MISSING);
  await goTo(page, "-1");
  await expect(counter(page)).toHaveText("1003");
  await expect(page.getByText(MISSING)).toHaveCount(0);

  await commentField(page).fill("Edge flickers");
  await commentField(page).press("Enter");
  await expect(comment(page, "Edge flickers")).toBeVisible();
  await expect(button(page, "Go to 1003")).toBeVisible();
  expect(await api.list(`/videos/${id}/markers`)).toMatchObject([{ in_frame: 2, in_frame_number: 1003 }]);

  await button(page, "Download").click();
  const { name } = await download(page, () => page.getByRole("link", { name: /ZIP of 5 frames/ }).click());
  expect(name).toBe("sh010.zip");

  await test.step("the upload asks before it replaces frames", async () => {
    const hashes = async () => (await api.list(`/videos/${id}/frames`)).map(({ blake3 }) => blake3);
    const before = await hashes();
    const [first, second, other] = frames(1001, 1002, 1011);
    const file = (path, content) => ({
      name: basename(path),
      mimeType: "image/png",
      buffer: readFileSync(content),
    });
    await navigate(page, "/upload");
    await page.getByTestId("file-picker").setInputFiles([file(first, first), file(second, other)]);
    await expectText(page, "Frames with these numbers already exist in");
    expect(await hashes()).toEqual(before);
    await button(page, /^Replace frames/).click();
    await poll(async () => (await hashes()).map((hash, at) => hash === before[at])).toEqual([
      true,
      false,
      true,
      true,
      true,
    ]);
  });

  await test.step("a paused EXR frame shows other layers, channels and exposures", async () => {
    errors.allow(/(404|422).*\/image\?/);
    const paths = [1001, 1002, 1004].map((number) => {
      const path = framePath(node.folder, "sh020", number);
      writeFileSync(path, exrFrame(number, 1, { channels: ["B", "G", "R", "depth.Z"] }));
      return path;
    });
    const shot = await uploadFrames(page, paths);
    await api.waitForVideo(shot);
    await showVideo(page, { id: shot });
    const controls = page.getByRole("group", { name: "Inspect frame" });
    const image = page.locator(".inspect-image");
    // The first bar has the value 1 in odd frames, and 0 in even ones.
    const level = () =>
      page.evaluate(() => {
        const canvas = document.querySelector<HTMLCanvasElement>(".inspect-image");
        return canvas?.getContext("2d")?.getImageData(2, 2, 1, 1).data[0];
      });
    await button(controls, "Inspect").click();
    await poll(level).toBe(255);
    await controls.getByRole("slider", { name: "Exposure" }).fill("-2");
    await poll(level).toBe(137);
    await button(controls, "A: Alpha").click();
    await expectText(controls, 'The layer has no channel named "a"');
    await expect(button(controls, "Try again")).toHaveCount(0);
    await button(controls, "Z: Depth").click();
    await poll(level).toBe(64);
    await controls.getByRole("combobox", { name: "Layer" }).selectOption("depth");
    await poll(level).toBe(64);
    await expectAccessible(page);

    await button(controls, "R: Red").click();
    await press(page, "ArrowRight");
    await expect(image).toHaveAttribute("aria-label", "Original of frame 1002");
    await poll(level).toBe(0);
    await press(page, "ArrowRight");
    await expectText(controls, "Frame 1003 is missing.");
    await press(page, "Home");
    await poll(level).toBe(64);
    await commentField(page).fill("Noisy");
    await expect(commentField(page)).toHaveValue("[depth, R, -2 EV] Noisy");
    await commentField(page).press("Escape");

    await page.setViewportSize({ width: 390, height: 800 });
    await poll(async () => {
      const [above, below] = [await image.boundingBox(), await controls.boundingBox()];
      return above && below && below.y - above.y - above.height;
    }, "the gap between the image and the controls").toBeGreaterThan(-1);
    await press(page, "p");
    await expect(image).toHaveCount(0);
  });
});

test("new frames appear for users and guests, who keep their place", async ({ page, newPage, api, node }) => {
  const { id, frames } = await uploadShot({ page, api, node });
  await showVideo(page, { id });
  await goTo(page, "1003");
  await press(page, "i");
  await commentField(page).fill("Half a thou");
  const guest = await newPage();
  await openLink(guest, (await createLink(api, [{ id }])).url);
  await button(guest, "Draw on frame").click();
  await expect(guest.locator(".picture > img.poster")).toHaveCount(0);
  await openLink(guest, guest.url());
  await press(guest, "ArrowRight", "ArrowRight", "ArrowRight");
  await expectText(guest, MISSING);
  await expect(missingMarks(guest)).toHaveCount(1);
  await button(guest, "Approve").click();
  await giveName(guest, "Mia");
  await poll(async () => (await api.get(`/videos/${id}`)).verdicts).toHaveLength(1);
  await expect(page).toHaveURL(`/videos/${id}?frame_number=1003`);

  // Frame 1000 moves every index.
  await uploadFrames(await newPage(), frames(1000, 1004, 1007));
  await expect(page.locator(".player-frames span").first()).toHaveText("1000–1007");
  await poll(() => page.$eval("video", (video) => Math.floor(video.currentTime * 24)), "the index").toBe(3);
  await pollVideo(page, "readyState").toBeGreaterThanOrEqual(2);
  await expect(page.locator(".held-image")).toHaveCount(0);
  await expect(counter(page)).toHaveText("1003");
  await pollVideo(page, "paused").toBe(true);
  await expect(page.getByTestId("mark-in")).toHaveText("1003");
  await expect(page.getByRole("textbox", { name: "Comment at 1003" })).toHaveValue("Half a thou");
  await expect(missingMarks(page)).toHaveCount(0);

  const position = guest.getByRole("slider", { name: "Position" });
  await expect(position).toHaveAttribute("max", "7");
  await expect(position).toHaveAttribute("aria-valuetext", "1004");
  await expect(guest.getByText(MISSING)).toHaveCount(0);
  await expectText(guest, "This video has been edited since you approved it.");
  await expect(guest.getByText("You approved this video.")).toHaveCount(0);
  await guest.reload();
  await expectText(guest, "This video has been edited since you approved it.");

  await page.goto(`/videos/${id}?frame_number=1005`);
  await expect(counter(page)).toHaveText("1005");
});

test("frames can be uploaded as separate images, and a sequence without frames says so", async ({
  page,
  api,
  node,
}) => {
  const frames = await makeFrames(node.folder);
  await page.goto("/upload");
  await page.getByRole("checkbox", { name: /^Upload numbered images separately/ }).check();
  await page.getByTestId("file-picker").setInputFiles(frames(1001, 1002));
  await expect(page.locator(".upload-row[data-phase=done]")).toHaveCount(2);
  expect((await api.list("/videos")).map(({ sequence }) => sequence)).toEqual([null, null]);

  const { video } = await api.post("/sequences", { pattern: PATTERN, folder: "" });
  await navigate(page, `/videos/${video}`);
  await expectText(page, "This sequence has no frames yet.");
  await expect(button(page, "Download")).toHaveCount(0);
});

test("a review file can be updated when a field changes", { tag: "@long" }, async ({ page, api, node }) => {
  const { id } = await uploadShot({ page, api, node });
  await showVideo(page, { id });
  await button(page, "Proxies").click();
  await button(page, "Create proxy").click();
  await expect(menuItem(page, /^review/)).toBeInViewport({ ratio: 1 });
  await expect(menuItem(page, /^DNxHR/)).toBeInViewport({ ratio: 1 });
  await expectAccessible(page);
  await menuItem(page, /^review/).click();
  await expect(page.locator(".proxy[data-status=ready]")).toBeVisible();

  await api.patch(`/videos/${id}/fields`, { artist: "Mia" });
  await button(page, "Update").click();
  await expect(button(page, "Update")).toHaveCount(0);
  await poll(() => api.list(`/videos/${id}/proxies`)).toMatchObject([{ status: "ready", outdated: false }]);
  await expect(page.locator(".proxy")).toHaveText([/frame is held\.\s*Ready/]);
});

inEachLayout(() => {
  test("an editor changes the colour space and the fields", async ({ page, api, node, errors }) => {
    const { id } = await uploadShot({ page, api, node });
    await showVideo(page, { id });
    await page.getByRole("tab", { name: "Info" }).click();
    const info = page.getByRole("region", { name: "Image sequence" });
    await expectText(info, "24 fps (assumed)");
    await button(info, "Change settings").click();
    await info.getByLabel("Colour space").selectOption("acescct");
    const fields = page.getByRole("region", { name: "Fields" });
    await button(fields, "Edit fields").click();
    const markup = '<img src="x" alt="Åsa"> =A1';
    await fields.getByRole("textbox", { name: "Name" }).fill("artist");
    await fields.getByRole("textbox", { name: "Value" }).fill(markup);
    await expectAccessible(page);

    await button(fields, "Save").click();
    await expect(fields.locator("dd")).toHaveText(markup);
    await expect(fields.locator("img")).toHaveCount(0);
    await button(info, "Save").click();
    await expect(info.getByText("ACEScct (set for this sequence)")).toBeVisible();
    expect(await api.get(`/videos/${id}`)).toMatchObject({
      fields: { artist: markup },
      sequence: { settings: { colour_space: "acescct", frame_rate: null } },
    });

    errors.allow(/404.*replaced-frames/);
    const checked = page.waitForResponse(/replaced-frames/);
    await page.getByText("Storage and jobs").click();
    await checked;
    await expect(page.getByText("Download replaced frames")).toHaveCount(0);
  });
});
