import { appendFileSync } from "node:fs";
import { freeBox } from "../../../tests/support/files.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { makeVideo } from "../support/media.mjs";
import { limitUpload } from "../support/page.mjs";
import { expectText, heading, openAccountMenu, press } from "../support/ui.mjs";

test.use({ seed: "empty" });

test("an upload survives pages whose code fails to load", async ({ page, node, errors }) => {
  errors.allow(/net::ERR_/);
  const file = await makeVideo(`${node.folder}/reel.mov`, { seconds: 1 });
  appendFileSync(file, freeBox(Buffer.alloc(8_000_000)));
  const open = (name) => page.getByRole("link", { name, exact: true }).click();
  await page.goto("/upload");
  const limit = await limitUpload(page);
  await limit(100_000);
  await page.getByTestId("file-picker").setInputFiles(file);
  await expect(page.locator(".upload-row [role=progressbar]")).toBeVisible();

  await test.step("one request fails", async () => {
    await page.route("**/assets/JobsPage-*.js", (route) => route.abort(), { times: 1 });
    await open("Jobs");
    await expect(heading(page, "Jobs")).toBeVisible();
  });

  await test.step("a style sheet fails", async () => {
    await page.route("**/assets/AccountMenu-*.css", (route) => route.abort(), { times: 1 });
    await openAccountMenu(page);
    await expect(page.locator(".account-menu")).toHaveCSS("width", "290px");
    await expectText(page, "Sign-in is off");
    await press(page, "Escape");
  });

  await test.step("the node is down", async () => {
    await node.kill();
    await open("Nodes");
    await expectText(page.getByRole("main"), "Loading");
    await node.start();
    await expect(heading(page, "Nodes")).toBeVisible();
  });

  await limit(-1);
  await page
    .getByRole("banner")
    .getByRole("link", { name: /^Upload/ })
    .click();
  await expect(page.locator(".upload-row[data-phase=done]")).toBeVisible();
});
