// Starting a cluster and waiting for an outage take most of the time, so each test covers several features.

import { mkdirSync, writeFileSync } from "node:fs";
import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, poll, clusterTest as test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { playable } from "../support/page.mjs";
import { button, comment, expectText, holdRequests, navigate, openVideo, pollVideo } from "../support/ui.mjs";

const SHORT = { seconds: 1 };
const banner = (page) => page.locator(".banner-line");

test(
  "a disconnected site uploads, plays and queues comments, and syncs later",
  { tag: "@long" },
  async ({ page, context, cluster, errors }) => {
    errors.allow(/net::ERR_|503|404/);
    const south = cluster.node("south-1");
    const north = [cluster.node("north-1"), cluster.node("north-2")];
    const api = new Client(south.url);
    const [earlier] = await Promise.all([
      makeVideo(`${cluster.folder}/earlier.mov`, SHORT),
      south.encoders(),
    ]);
    const { id } = await api.waitForVideo(await api.upload(earlier));
    await poll(async () => (await api.get("/cluster/level")).level).toBeGreaterThanOrEqual(3);
    const card = `${cluster.folder}/A001`;
    mkdirSync(card);
    await makeVideo(`${card}/take.mov`, SHORT);
    writeFileSync(`${card}/take.xml`, "<clip/>");

    await page.goto(`${south.url}/videos/${id}`);
    await playable(page);
    await expect(banner(page)).toHaveCount(0);
    await Promise.all(north.map((node) => node.kill()));
    await expect(banner(page)).toHaveText(
      /^No connection to north since .*\d\d:\d\d\. You can upload and watch\.$/,
    );

    await test.step("comments wait in the browser and survive a reload", async () => {
      for (const text of ["First", "Discarded", "Second"]) {
        await page.locator("#comment").fill(text);
        await button(page, "Add comment").click();
        await expect(page.locator("#comment")).toHaveValue("");
        await expect(button(page, "Add comment")).toBeEnabled();
      }
      await page.reload();
      const list = page.getByRole("region", { name: "Comments", exact: true });
      await button(list, "Discard Discarded").click();
      await expect(list.locator(".thread-text")).toHaveText(["First", "Second"]);
      await expect(list.getByText("Waiting to send")).toHaveCount(2);
      await page.setViewportSize({ width: 360, height: 800 });
      await expectAccessible(page);
    });

    const uploads = await context.newPage();
    await uploads.goto(`${south.url}/upload`);
    const cardStatus = uploads.getByRole("list", { name: "Sources" });
    const take = uploads.locator(".upload-row[data-phase=done]", { hasText: "take.mov" });
    await test.step("a card is uploaded, and its video plays", async () => {
      await uploads.getByTestId("folder-picker").setInputFiles(card);
      await expect(take).toContainText(/Stored only on south-1\..* Waiting to sync\./);
      await expect(cardStatus).toContainText(/Don’t erase yet.*Required copies are missing/);
      await expect(banner(uploads)).toContainText("waiting to sync");
      await navigate(page, "/");
      await page.locator("a.card", { hasText: "Waiting to sync" }).click();
      await playable(page);
      await expectText(page, "available only at this site");
    });

    await test.step("everything syncs once, with two tabs open", async () => {
      // A voter isn't ready until it has a majority.
      await Promise.all(north.map((node) => node.start()));
      await expect(page.locator(".banner")).toHaveText("");
      await expect(uploads.locator(".banner")).toHaveText("");
      await expect(cardStatus).toContainText("Safe to erase");
      await expect(take).not.toContainText("Waiting to sync");
      const other = new Client(north[0].url);
      await poll(() => other.list("/videos?q=take")).toMatchObject([
        { id: await take.getAttribute("data-video"), waiting_to_sync: false },
      ]);
      const markers = await api.list(`/videos/${id}/markers`);
      markers.sort((a, b) => Date.parse(a.created_at) - Date.parse(b.created_at));
      expect(markers.map(({ text }) => text)).toEqual(["First", "Second"]);
      await page.goto(`${south.url}/videos/${id}`);
      await expect(comment(page, "First")).toHaveCount(1);
    });

    await test.step("a changed sidecar file makes the card unsafe before its upload starts", async () => {
      writeFileSync(`${card}/take.xml`, "<clip good/>");
      await uploads.reload();
      const release = await holdRequests(
        uploads,
        /\/api\/v1\/(uploads|ingest\/batch)$/,
        (request) => request.method() === "POST",
      );
      await uploads.getByTestId("folder-picker").setInputFiles(card);
      const [{ id }] = await api.list("/cards");
      await poll(() => api.get(`/cards/${id}`)).toMatchObject({
        safe_to_erase: false,
        safety_detail: expect.stringContaining("The latest version of 1 of its 2 files"),
      });
      release();
      await expect(cardStatus).toContainText("Safe to erase");
      expect(await api.countVideos("status=uploading")).toBe(0);
    });
  },
);

test(
  "the web UI uses the nearest node until its site fails, which the Nodes page shows",
  { tag: "@long" },
  async ({ page, cluster, node, api, errors }) => {
    errors.allow(/net::ERR_/);
    const south = cluster.node("south-1");
    // All nodes are on this machine, so the distance to the page's node is simulated.
    await page.route(`${node.url}/api/v1/ping`, async (route) => {
      await new Promise((resolve) => setTimeout(resolve, 600));
      await route.fallback();
    });
    const atSouth = [];
    page.on("response", (response) => {
      if (response.ok() && response.url().startsWith(south.url))
        atSouth.push(`${response.request().method()} ${response.url()}`);
    });
    const file = await makeVideo(`${cluster.folder}/take.mov`, SHORT);
    await poll(async () => (await api.list("/nodes")).map(({ state }) => state)).toEqual(["up", "up", "up"]);

    await page.goto("/upload");
    await expectText(page, "Uploading to south-1 at south");
    await page.getByTestId("file-picker").setInputFiles(file);
    const row = page.locator(".upload-row[data-phase=done]");
    await expect(row).toContainText(/Stored on .*south-1/);
    expect(atSouth).toContainEqual(expect.stringMatching(/^PATCH .*\/uploads\//));
    const video = await api.waitForVideo(await row.getAttribute("data-video"));
    await new Client(south.url).waitForVideo(video.id);
    await row.getByTestId("open-video").click();
    await playable(page);
    expect(atSouth).toContainEqual(expect.stringMatching(/^GET .*\.m4s$/));

    const sites = page.getByRole("region", { name: "Sites", exact: true });
    await navigate(page, "/nodes");
    await expect(sites.getByRole("row", { name: /^north/ })).toContainText("This site");
    await expect(sites.getByRole("row", { name: /^south/ })).toContainText(/Connected.*\d ms.*Unlimited/);

    await south.kill();
    await expect(sites.getByRole("row", { name: /^south/ })).toContainText("Unreachable");
    await expect(banner(page)).toHaveText(/^No connection to south.* You can keep working\.$/);
    await page.setViewportSize({ width: 360, height: 800 });
    await expectAccessible(page);
    await openVideo(page, video);
    await pollVideo(page, "duration").toBeGreaterThan(0);
  },
);
