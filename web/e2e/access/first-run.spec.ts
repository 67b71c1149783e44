import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { PASSWORD } from "../support/seeds.mjs";
import { button, enter, expectText } from "../support/ui.mjs";

test.use({ seed: "empty" });

const SETUP_PATH = /\/account\/setup\?code=[\w-]+/;

test("an empty installation leads through sign-in, a project and an invitation", async ({ page, node }) => {
  const checklist = page.getByRole("region", { name: "Get started" });
  await page.goto("/");
  await expect(button(checklist, "New project")).toBeDisabled();
  await expectAccessible(page);
  await checklist.getByRole("link", { name: "Set up sign-in" }).click();
  await expectText(page, "Open the setup link");

  await poll(() => node.log).toMatch(SETUP_PATH);
  await page.goto(SETUP_PATH.exec(node.log)[0]);
  await page.getByLabel("Username or email").fill("ana@studio.example");
  for (const field of await page.locator("[type=password]").all()) await field.fill(PASSWORD);
  await page.keyboard.press("Enter");

  await button(checklist, "New project").click();
  await enter(page, "Harbour");
  await expect(checklist.getByText("Done")).toHaveCount(2);
  await button(checklist, "Invite user").click();
  await enter(page, "ben@studio.example");
  await expect(checklist).toHaveCount(0);
  await expectText(page.getByRole("dialog"), "ben@studio.example was added to Harbour");

  // The first upload replaces the empty library, but leaves the dialog open.
  const session = (await page.context().cookies()).find(({ name }) => name === "reelmesh_token");
  await new Client(node.url, session?.value).startUpload("first.mov");
  await expect(page.locator(".first-run")).toHaveCount(0);
  await expectText(page.getByRole("dialog"), "ben@studio.example was added to Harbour");
});
