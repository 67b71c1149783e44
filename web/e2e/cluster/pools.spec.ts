import { join } from "node:path";
import { isRunning, killNow, run } from "../../../tests/support/process.mjs";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { startPoolWorker } from "../support/pools.mjs";
import { button, expectText, navigate } from "../support/ui.mjs";

test.use({ seed: "empty", viewport: { width: 390, height: 844 } });

test(
  "a pool worker renders a waiting video, and stops when its token is revoked",
  { tag: "@long" },
  async ({ page, newPage, node, api }) => {
    // A paused node starts no jobs, so the video has to wait for the pool.
    const env = { REELMESH_PAUSE_DIR: join(node.folder, "node-pause") };
    await run(node.program, ["pause"], { env });
    await node.kill();
    await node.start(env);
    await page.goto("/nodes");
    await expectText(page, "Add a worker pool");
    const { token, id: tokenId } = await api.post("/pools/night/tokens", {});
    const pool = page.locator(".pool");
    const fact = (name) => pool.locator(".node-facts > div", { hasText: name }).locator("dd");
    await expectText(pool, "No workers");

    await expectText(page.locator(".node").first(), "Paused");
    const id = await api.upload(await makeVideo(join(node.folder, "Night shoot.mov"), { seconds: 1 }));
    await expect(fact("Queued jobs")).toHaveText("1");
    await expect(fact("Workers wanted")).toHaveText("1");
    const reason = "Waiting for a worker to join pool night.";
    const other = await newPage();
    await other.goto("/jobs");
    await navigate(other, "/");
    await expectText(other.locator("a.card"), "Queued");
    await expect(other.locator("a.card")).not.toContainText(reason);
    for (const path of ["/jobs", `/videos/${id}`]) {
      await navigate(other, path);
      await expectText(other, reason);
    }

    const worker = startPoolWorker(node, token, "blade");
    try {
      await expect(pool.locator(".node-head")).toContainText("1 worker");
      await api.waitForVideo(id);
      await expect(other.getByText(reason)).toHaveCount(0);
      await expect(fact("Queued jobs")).toHaveText("0");
      await button(pool, "Workers (1)").click();
      await expectText(pool.getByRole("list", { name: "Workers in night" }), /^blade-/);
      await button(pool, "Tokens (1)").click();
      await expectText(pool, "reelmesh tokens create --pool night");
      await expectAccessible(page, "an expanded pool");

      const dialog = page.getByRole("dialog");
      await button(pool, "Edit limits of night").click();
      await dialog.getByLabel("Worker limit").fill("20");
      await expectAccessible(page, "the limits of a pool");
      await button(dialog, "Save").click();
      await expect(fact("Worker limit")).toHaveText("20");

      await button(pool, `Revoke token ${tokenId}`).click();
      await expectText(dialog, "1 running worker will be removed immediately.");
      await button(dialog, "Revoke").click();
      await expectText(pool, "Workers appear here while they are running.");
      await expect.poll(() => isRunning(worker)).toBe(false);
    } finally {
      await killNow(worker);
    }

    // An open list would poll for the workers of a pool that no longer exists.
    await button(pool, "Workers (0)").click();
    await button(pool, "Remove pool night").click();
    await button(page.getByRole("dialog"), "Remove pool").click();
    await expect(pool).toHaveCount(0);
    expect(await api.list("/pools")).toEqual([]);
  },
);
