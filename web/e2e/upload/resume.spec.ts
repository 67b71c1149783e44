import { appendFileSync, statSync } from "node:fs";
import { freeBox } from "../../../tests/support/files.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { limitUpload } from "../support/page.mjs";
import { expectText, heading } from "../support/ui.mjs";

test.use({ seed: "empty" });

test("resumes an upload after the page was closed", { tag: "@long" }, async ({ page, node, api }) => {
  const file = await makeVideo(`${node.folder}/reel.mov`, { seconds: 1 });
  appendFileSync(file, freeBox(Buffer.alloc(24_000_000)));
  const { size } = statSync(file);

  await page.goto("/upload");
  const limit = await limitUpload(page);
  await limit(Math.ceil(size / 10));
  await page.getByTestId("file-picker").setInputFiles(file);
  const progress = page.locator(".upload-row [role=progressbar]").first();
  await poll(async () => Number(await progress.getAttribute("aria-valuenow"))).toBeGreaterThanOrEqual(33);

  // The browser asks before leaving a page only after an interaction with it.
  await heading(page, "Upload").click();
  const dialogs = [];
  page.on("dialog", (dialog) => {
    dialogs.push(dialog.type());
    void dialog.accept();
  });
  await page.reload();
  expect(dialogs).toEqual(["beforeunload"]);

  const unfinished = page.getByRole("heading", { name: "Unfinished uploads" });
  await expect(unfinished).toBeVisible();
  await expectText(page, /^\d+% uploaded$/);
  const picker = page.locator(".upload-row", { hasText: "reel.mov" }).locator("input[type=file]");
  await picker.setInputFiles({
    name: "other.mov",
    mimeType: "video/quicktime",
    buffer: Buffer.from("other"),
  });
  await expectText(page, "This is a different file");

  await limit(-1);
  const resumed = page.waitForRequest((request) => request.method() === "PATCH");
  await picker.setInputFiles(file);
  expect(Number((await resumed).headers()["upload-offset"])).toBeGreaterThan(0);
  const id = await page.locator(".upload-row[data-phase=done]").getAttribute("data-video");
  await expect(unfinished).toHaveCount(0);
  expect(await api.get(`/videos/${id}`)).toMatchObject({ size_bytes: size });
});
