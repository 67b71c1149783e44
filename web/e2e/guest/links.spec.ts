import { expectAccessible } from "../support/accessibility.mjs";
import {
  addAmberLut,
  amber,
  expectTransformed,
  haveSameColours,
  paintedCanvas,
  sampleColours,
  showColourChart,
  transformOf,
} from "../support/colours.mjs";
import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { createLink, loadPlayer, openLink } from "../support/guest.mjs";
import { button, expectText, nextPaint, pollVideo, press } from "../support/ui.mjs";

const title = (page, name) => page.getByRole("heading", { name });

test.describe("on a phone", () => {
  test.use(PHONE);

  test("asks for the link's password once", { tag: "@long" }, async ({ page, api, videos, errors }) => {
    errors.allow(/40[13]/);
    await page.goto((await createLink(api, [videos.main], { passphrase: "open sesame" })).url);
    const field = page.getByLabel("Password", { exact: true });
    await field.fill("wrong");
    await field.press("Enter");
    await expectText(page, "Incorrect password.");
    await field.fill("open sesame");
    await field.press("Enter");
    await expect(title(page, "Harbour, cut 3")).toBeVisible();
    await page.reload();
    await expect(title(page, "Harbour, cut 3")).toBeVisible();
  });

  test(
    "revoking a link closes it for guests who have it open",
    { tag: "@long" },
    async ({ page, api, videos, errors }) => {
      errors.allow(/404/);
      const link = await createLink(api, [videos.main]);
      await openLink(page, link.url);
      await api.patch(`/shares/${link.id}`, { ended: true });
      await expect(title(page, "This link has expired or been disabled.")).toBeVisible();
      await expect(page.locator("video")).toHaveCount(0);
      await page.reload();
      await expect(title(page, "This link has expired or been disabled.")).toBeVisible();
    },
  );

  test("lists several videos and explains those that can't be played", async ({ page, api, videos }) => {
    const [uploading] = await api.list("/videos?status=uploading");
    const { url } = await createLink(api, [videos.main, videos.silent, uploading, videos.failed]);
    const choose = ({ filename }) => page.getByRole("link", { name: filename }).click();
    await openLink(page, url);
    await choose(videos.silent);
    await expectText(page, "This video has no audio.");
    const { hash } = new URL(page.url());
    await choose(uploading);
    await expectText(page, "This video is still uploading.");
    await choose(videos.failed);
    await expectText(page, "This video can’t be played.");
    await page.goto(`${url}?from=mail${hash}`);
    await expectText(page, "This video has no audio.");
  });
});

test(
  "guests see log footage through its colour transform and can turn it off",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await page.setViewportSize({ width: 1100, height: 700 });
    const [toggle, canvas, video] = [
      button(page, "Apply LUT"),
      page.locator("canvas.look"),
      page.locator("video"),
    ];
    await openLink(page, (await createLink(api, [videos.silent])).url);
    await expect(toggle).toHaveCount(0);

    await page.goto((await createLink(api, [videos.log])).url);
    await expect(canvas).toBeVisible();
    await expect(toggle).toHaveAttribute("aria-pressed", "true");
    await loadPlayer(page);
    await press(page, "5");
    await pollVideo(page, "currentTime").toBeGreaterThan(3);
    await pollVideo(page, "seeking").toBe(false);
    await toggle.click();
    await expect(canvas).toBeHidden();
    const original = await sampleColours(video);
    await press(page, "d");
    await expect(canvas).toBeVisible();
    await poll(async () => haveSameColours(original, await sampleColours(video))).toBe(false);
    await expectTransformed(video, original, await transformOf(api, "logc3"));

    await press(page, "d");
    await page.reload();
    await expect(toggle).toHaveAttribute("aria-pressed", "false");
  },
);

test(
  "guests see the team's LUT in the player and on posters",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await api.put(`/videos/${videos.main.id}/look`, { look: await addAmberLut(api) });
    await showColourChart(page, 256);
    await page.goto((await createLink(api, [videos.main, videos.log, videos.silent])).url);
    await expect(page.locator("canvas.look")).toBeVisible();
    const poster = ({ filename }) => page.locator(".films a", { hasText: filename });
    const original = await sampleColours(poster(videos.silent).locator("img"));
    await expectTransformed(await paintedCanvas(poster(videos.main)), original, amber, 3);
    await paintedCanvas(poster(videos.log));
  },
);

/** Lists the controls that are smaller than 44 by 44 pixels. Runs in the page. */
const smallTargets = (controls) =>
  controls
    .filter((control) => {
      const { width, height } = control.getBoundingClientRect();
      return control.checkVisibility() && (width < 43.5 || height < 43.5);
    })
    .map((control) => control.getAttribute("aria-label") ?? control.textContent);

const LAYOUTS = [
  [390, "100%", "light"],
  [320, "200%", "dark"],
  [1280, "100%", "dark"],
];

test("the guest UI is accessible at three widths, also with large text", async ({
  page,
  api,
  videos,
  errors,
}) => {
  errors.allow(/40[14]/);
  await api.post(`/videos/${videos.main.id}/markers`, {
    in_frame: 9,
    text: "Regraded",
    author: "Mia",
    shared: true,
  });
  const revoked = await createLink(api, [videos.main]);
  await api.patch(`/shares/${revoked.id}`, { ended: true });
  for (const [state, link, selector] of [
    [
      "one video",
      await createLink(api, [videos.main], { welcome: "Welcome", download: ["original"] }),
      ".note",
    ],
    ["several videos", await createLink(api, [videos.main, videos.silent, videos.failed]), ".films"],
    ["password", await createLink(api, [videos.main], { passphrase: "open sesame" }), "input"],
    ["revoked", revoked, "h1"],
  ]) {
    await page.goto(link.url);
    for (const [width, textSize, colorScheme] of LAYOUTS) {
      await page.setViewportSize({ width, height: 844 });
      await page.emulateMedia({ colorScheme });
      await expect(page.locator(selector).first()).toBeVisible();
      await page.evaluate((size) => document.documentElement.style.setProperty("font-size", size), textSize);
      await nextPaint(page);
      // This rule reports controls that happen to be scrolled under the sticky comment field. The next check is stricter.
      await expectAccessible(page, `${state} at ${width} px`, { "target-size": { enabled: false } });
      const small = await page.$$eval("button, a, select, input:not([type=range]), textarea", smallTargets);
      expect.soft(small, `${state} at ${width} px: touch targets that are too small`).toEqual([]);
    }
  }
});
