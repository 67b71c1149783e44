import { readFileSync, writeFileSync } from "node:fs";
import { randomBytes } from "node:crypto";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { PASSWORD } from "../support/seeds.mjs";
import { button, chooseFromMenu, expectText } from "../support/ui.mjs";

test.use({ seed: "empty" });

/** Noise doesn't compress, so the browser has to scale this logo down repeatedly. */
const LOGO = `<svg xmlns="http://www.w3.org/2000/svg" width="3000" height="700">
  <filter id="f"><feTurbulence baseFrequency="0.1"/></filter><rect width="3000" height="700" filter="url(#f)"/></svg>`;
const CHUNK_BYTES = 16 << 20;

test("sets up a new studio, and receives a file through an upload link", async ({
  page,
  newPage,
  node,
  errors,
}, testInfo) => {
  errors.allow(/40[34].*\/upload\//);
  await test.step("the logged link creates the first administrator", async () => {
    const setupLink = (): string => /http:[^"\s]+\/account\/setup[^"\s]+/.exec(node.log)?.[0] ?? "";
    await poll(setupLink).not.toBe("");
    await page.goto(setupLink());
    await page.getByLabel("Username or email").fill("ana@studio.example");
    for (const field of await page.getByLabel("Password").all()) await field.fill(PASSWORD);
    await button(page, "Create account and sign in").click();
    await expect(page).toHaveURL("/");
  });

  await page.goto("/branding");
  await page.getByLabel("Studio name").fill("Northlight");
  await button(page, "Save").click();
  await expectText(page, "Saved");
  await page
    .locator(".settings [type=file]")
    .setInputFiles({ name: "logo.svg", mimeType: "image/svg+xml", buffer: Buffer.from(LOGO) });
  await expect(button(page, "Remove logo")).toBeEnabled();
  await expectAccessible(page);

  await page.getByRole("link", { name: "Upload links" }).click();
  await button(page, "New upload link").click();
  await page.getByLabel("Title").fill("Drone");
  await page.getByLabel("Total size limit").fill("0.02");
  await button(page, "Create link").click();
  const url = await page.getByLabel("Upload link URL").inputValue();
  await button(page, "Done").click();

  const guest = await newPage(PHONE);
  const picker = guest.locator("[type=file]");
  const file = testInfo.outputPath("Küste.mov");
  writeFileSync(file, randomBytes(CHUNK_BYTES + 1000));
  await guest.goto(url);
  await expectText(guest, "ana has asked you to upload files.");
  await expectText(guest, "Northlight");
  await expect(guest.locator(".studio img")).not.toHaveJSProperty("naturalWidth", 0);

  // Playwright's routing would copy the 16 MiB body, so chunks of 1000 bytes fail in the page.
  await guest.evaluate(() => {
    const { send } = XMLHttpRequest.prototype;
    XMLHttpRequest.prototype.send = function (body) {
      if (body instanceof Blob && body.size === 1000) this.dispatchEvent(new ProgressEvent("loadend"));
      else send.call(this, body);
    };
  });

  await test.step("cancelling an upload frees its space", async () => {
    const used = async (): Promise<number> =>
      (await (await page.request.get("/api/v1/upload-links")).json()).items[0].used_bytes;
    await picker.setInputFiles({
      name: "wrong.mov",
      mimeType: "video/quicktime",
      buffer: Buffer.alloc(1000),
    });
    await poll(used).toBe(1000);
    await button(guest, "Cancel: wrong.mov").click();
    await poll(used).toBe(0);
  });

  await test.step("the upload resumes after an outage and a reload", async () => {
    await picker.setInputFiles(file);
    await expectText(guest, "Connection lost.");
    guest.on("dialog", (dialog) => dialog.accept());
    await guest.reload();
    await expectText(guest, "Choose this file again to resume.");
    const resumed = guest.waitForRequest((request) => request.method() === "PATCH");
    await picker.setInputFiles(file);
    expect((await resumed).headers()["upload-offset"]).toBe(String(CHUNK_BYTES));
    await expectText(guest, "Upload complete.");
    const { items } = await (await page.request.get("/api/v1/videos")).json();
    expect(items).toMatchObject([{ filename: "Küste.mov" }]);
    const original = await page.request.get(`/api/v1/videos/${items[0].id}/original`);
    expect((await original.body()).equals(readFileSync(file))).toBe(true);
  });

  const large = testInfo.outputPath("large.mov");
  writeFileSync(large, Buffer.alloc(4e6));
  await picker.setInputFiles(large);
  await expectText(guest, "Not enough space left.");
  await expectAccessible(guest);

  await chooseFromMenu(page, "Actions for Drone", /^Disable link/);
  await expectText(page.getByRole("table"), "Disabled");
  await expectText(page, "1 file · 16.8 MB of 20.0 MB");
  await expectAccessible(page);
  await button(guest, "Try again: large.mov").click();
  await expectText(guest, "This link has expired or been disabled.");

  await page.getByRole("link", { name: "Inbox" }).click();
  await page.getByText("1 file received through “Drone”").click();
  await expect(page.getByRole("link", { name: "Küste.mov" })).toHaveAttribute("href", /^\/videos\//);
  await expectAccessible(page);
});
