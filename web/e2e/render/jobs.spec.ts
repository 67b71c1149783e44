import { mkdirSync } from "node:fs";
import { inEachLayout, expectAccessibleWith } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { NODE_NAME } from "../support/seeds.mjs";
import {
  button,
  chooseForSelection,
  chooseFromMenu,
  editResponses,
  expectText,
  menuItem,
  navigate,
  openLibrary,
  openVideo,
  press,
  selectVideos,
} from "../support/ui.mjs";

/** A draining node starts no jobs, so new jobs stay queued. */
const drain = (api, draining = true) => api.post(`/nodes/${NODE_NAME}/drain`, { draining });

test("renders a finished video again", { tag: "@long" }, async ({ page, api, videos, errors }) => {
  // The player requests segments that the draining node can't render.
  errors.allow(/503.*\/hls\//);
  await openVideo(page, videos.main);
  await chooseFromMenu(page, "More actions", /^Repair playback/);
  await expectText(page, "Nothing to repair: no files are missing.");

  await drain(api);
  await chooseFromMenu(page, "More actions", /^Re-render/);
  await expectText(page, "Re-rendering the video.");
  await expectText(page.locator(".page-bar"), "Queued");
  await drain(api, false);
  await expectText(page.locator(".page-bar"), "Ready");
});

test(
  "retries cancelled jobs from the library and from the jobs page",
  { tag: "@long" },
  async ({ page, node, api }) => {
    const id = await api.upload(await makeVideo(`${node.folder}/New.mov`, { seconds: 1 }));
    await api.waitForVideo(id);
    await drain(api);
    await api.post(`/videos/${id}/render`, { missing: false });
    const queued = () => api.list(`/jobs?video=${id}&state=waiting`);
    const cancel = async () => {
      await poll(queued).not.toEqual([]);
      await api.post(`/jobs/${(await queued())[0].id}/cancel`);
      await api.waitForVideo(id, "failed");
    };

    await cancel();
    // The library offers Retry only after a temporary error, so present the cancellation as one.
    await editResponses(page, "**/api/v1/videos?*", (list) => ({
      ...list,
      items: list.items.map((video) =>
        video.id === id ? { ...video, error: { ...video.error, retryable: true } } : video,
      ),
    }));
    await page.route("**/api/v1/jobs?*state=failed*", (route) =>
      route.continue({ url: route.request().url().replace("state=failed", "state=cancelled") }),
    );
    await openLibrary(page, "?q=New");
    await selectVideos(page, 0);
    await chooseForSelection(page, "Retry");
    await expectText(page, /^Retrying \d+ jobs?\./);

    await cancel();
    await page.unrouteAll({ behavior: "wait" });
    await page.goto("/jobs");
    const first = page.locator('.work-row[data-index="0"]');
    await expectText(first, "Failed");
    await button(page, "Retry New.mov").click();
    await poll(queued).not.toEqual([]);
  },
);

test("shows a card's progress and the queue's estimate, and raises the card's priority", async ({
  page,
  node,
  api,
}) => {
  mkdirSync(`${node.folder}/A001`);
  await makeVideo(`${node.folder}/A001/New.mov`, { seconds: 1 });
  await page.goto("/upload");
  await page.getByTestId("folder-picker").setInputFiles(`${node.folder}/A001`);
  const line = page.locator(".card-line");
  await expect(line).toHaveText("1 of 1 ready");

  await drain(api);
  const [video] = await api.list("/videos?q=New");
  await api.post(`/videos/${video.id}/proxies`, { preset: "h264-intra" });
  await expect(line).toContainText(/^1 of 1 ready, 0 of 1 proxy, no estimate\. .*draining/);
  await button(line, "Raise priority").click();
  await navigate(page, "/jobs");
  await expectText(page.locator(".work-row", { hasText: "New.mov" }), "High priority");
  await expectText(page, /^Queue: no estimate\. .*draining/);

  await drain(api, false);
  await expectText(page, "The queue is empty");
  await expect(line).toHaveText("1 of 1 ready, 1 of 1 proxy");

  await test.step("the card's folder is its page, with proxies and pulls", async () => {
    await page.goto(`/?card=${video.cards[0].card}`);
    await expect(page).toHaveURL(`/?project=${video.project}&in_folder=${video.folder_id}`);
    await expect(line).toHaveText("1 of 1 ready, 1 of 1 proxy");
    await expect(page.getByRole("link", { name: "Download folder" })).toBeVisible();
    await chooseFromMenu(page, "Proxies", "Download finished proxies");
    await expectText(page, "Downloading 1 proxy.");
    await button(page, "Pull…").click();
    await expectText(page.getByRole("dialog", { name: "Pull A001" }), /^1 file, about /);
  });

  await test.step("the card's folder links to a proxy rule for the card", async () => {
    await button(page.getByRole("dialog"), "Cancel").click();
    await page.getByRole("link", { name: "Create proxy rule…" }).click();
    const form = page.getByRole("dialog");
    await expect(form.getByLabel("Uploaded from")).toHaveValue("A001");
    await form.getByLabel("Name").fill("Camera A");
    await button(form, "Add").click();
    await expectText(page.getByRole("row", { name: "Camera A" }), "Uploaded from A001");
    const [rule] = await api.list("/rules");
    expect(rule.filter).toEqual({ card: video.cards[0].card });
  });
});

test("says when and where jobs failed, and retries all failures", async ({ page }) => {
  // The seed's two files were rejected, for which the button isn't offered.
  await editResponses(page, "**/api/v1/jobs?*", (list) => ({
    ...list,
    items: list.items.map((job) => ({
      ...job,
      failure: job.failure && { ...job.failure, class: "crashed" },
    })),
  }));
  await page.goto("/jobs?state=failed");
  const row = page.locator(".work-row", { hasText: "Card failed.mov" });
  await expect(row.locator(".work-facts")).toHaveText(
    new RegExp(`^failed at .*\\d:\\d\\d.* on ${NODE_NAME} · `),
  );

  await button(page, "Retry failures").click();
  await expectText(page, "Skipped 2 rejected files, because retrying won’t help.");
});

test.describe("with users", () => {
  test.use({ seed: "team" });

  test("a reviewer sees a card's progress without its actions", async ({ page, newPage, node, api }) => {
    mkdirSync(`${node.folder}/A001`);
    await makeVideo(`${node.folder}/A001/New.mov`, { seconds: 1 });
    await page.goto("/upload");
    await page.getByLabel("Upload to project").selectOption({ label: "Library" });
    await page.getByTestId("folder-picker").setInputFiles(`${node.folder}/A001`);
    await expect(page.locator(".card-line")).toHaveText("1 of 1 ready");
    await page.close();
    await drain(api);
    const [video] = await api.list("/videos?q=New");
    await api.post(`/videos/${video.id}/proxies`, { preset: "h264-intra" });

    const reviewer = await newPage({ session: node.seed.sessions.kim });
    await reviewer.goto("/jobs");
    await expectText(reviewer, /^Queue: no estimate\./);
    await navigate(reviewer, "/nodes");
    await expectText(reviewer, "Load in the last 24 hours");
    await navigate(reviewer, `/?card=${video.cards[0].card}`);
    const line = reviewer.locator(".card-line");
    await expect(line).toContainText("1 of 1 ready, 0 of 1 proxy, no estimate.");
    await expect(reviewer.locator(".card-header").getByRole("button")).toHaveCount(0);
  });
});

test("renders only the visible part of a long job list", { tag: "@long" }, async ({ page }) => {
  await editResponses(page, "**/api/v1/jobs?*", ({ items }, url) => {
    if (url.searchParams.has("state") || items.length === 0)
      return { items, total: items.length, next_cursor: null };
    const id = (index) => `01930000-0000-7000-8000-${String(index).padStart(12, "0")}`;
    const copies = Array.from({ length: 1000 }, (_, index) => ({
      ...items[0],
      id: id(index),
      video: id(index),
    }));
    return { items: copies, total: copies.length, next_cursor: null };
  });
  await page.goto("/jobs");
  await expect(page.locator(".work-row").nth(5)).toBeVisible();
  await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
  await expect(page.locator('.work-row[data-index="999"]')).toBeVisible();
  expect(await page.locator(".work-row").count()).toBeLessThan(120);
});

inEachLayout(() => {
  test("the jobs page is accessible", async ({ page, node, api, videos }) => {
    // A node has only the logs of jobs that ran since it started.
    await api.waitForVideo(await api.upload(await makeVideo(`${node.folder}/New.mov`, { seconds: 1 })));
    await drain(api);
    await api.post(`/videos/${videos.main.id}/proxies`, { preset: "h264-intra" });
    await page.goto("/jobs?state=waiting");
    await button(page, /^More actions for /)
      .first()
      .press("Enter");
    await expectAccessibleWith(page, "[role=menu]");
    await press(page, "Escape");

    await navigate(page, "/jobs");
    await expectAccessibleWith(page, ".work-row");
    await button(page, /^Show jobs.*New/)
      .first()
      .click();
    // The click has scrolled the page, which can leave a button half under the top bar.
    await page.evaluate(() => scrollTo(0, 0));
    await expectAccessibleWith(page, ".job");
    await button(page.locator(".job"), /^More actions for /)
      .first()
      .press("Enter");
    await menuItem(page, /log/).press("Enter");
    await expectAccessibleWith(page, "dialog .log");
  });
});
