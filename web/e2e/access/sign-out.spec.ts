import type { Page } from "@playwright/test";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { PASSWORD } from "../support/seeds.mjs";
import { button, expectText, menuItem, openAccountMenu, openVideo, press } from "../support/ui.mjs";

test.use({ seed: "team" });
test.beforeEach(({ errors }) => errors.allow(/401/));

const SIGN_IN = /\/api\/v1\/sign-in/;

const commentField = (page: Page) => page.getByRole("textbox", { name: /^Comment at/ });
const storedText = (page: Page) => page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));

async function typeDraft(page: Page) {
  await commentField(page).fill("Not for Ben");
  await poll(() => storedText(page)).toContain("Not for Ben");
}

async function signOut(page: Page) {
  await openAccountMenu(page);
  await menuItem(page, "Sign out").click();
}

async function signIn(page: Page, name: string) {
  await page.getByLabel("Username or email").fill(`${name}@studio.example`);
  await page.getByLabel("Password").fill(PASSWORD);
  await button(page, "Sign in").click();
}

test("signing out leaves nothing in the history, the storage or another tab", async ({
  page,
  context,
  videos,
}) => {
  const other = await context.newPage();
  await other.goto("/");
  await expectText(other, videos.main.filename);
  await page.goto("/");
  await expectText(page, videos.main.filename);
  await openVideo(page, videos.main);
  await typeDraft(page);

  await signOut(page);
  await expect(page).toHaveURL(SIGN_IN);
  await expect(other).toHaveURL(SIGN_IN);
  expect(await storedText(page)).not.toMatch(new RegExp(`Not for Ben|${videos.main.id}`));

  await page.goBack();
  await expect(page).toHaveURL(SIGN_IN);
  await expect(page.getByText(videos.main.filename)).toHaveCount(0);
});

test("a disabled user gets the sign-in page, and returns to the same page", async ({
  newPage,
  node,
  videos,
}) => {
  const page = await newPage({ session: node.seed.sessions.ben });
  await openVideo(page, videos.main);
  await typeDraft(page);

  node.command(["users", "disable", "ben@studio.example"]);
  await expectText(page, "You were signed out.");
  await expectAccessible(page, "signed out");
  expect(await storedText(page)).not.toContain("Not for Ben");

  await signIn(page, "kim");
  await expect(page).toHaveURL(new RegExp(`/videos/${videos.main.id}`));
});

test("a draft doesn't pass to the next user after a session has expired", async ({
  page,
  context,
  videos,
}) => {
  await openVideo(page, videos.main);
  await typeDraft(page);
  await page.goto("about:blank");
  await context.clearCookies();

  await page.goto(`/videos/${videos.main.id}`);
  await signIn(page, "ben");
  await expect(commentField(page)).toHaveValue("");
  expect(await storedText(page)).not.toContain("Not for Ben");
});

test("signing out asks before it deletes a queued comment", async ({ page, errors, videos }) => {
  errors.allow(/503/);
  await openVideo(page, videos.main);
  await page.route("**/markers", (route) =>
    route.request().method() === "POST" ? route.fulfill({ status: 503, json: {} }) : route.fallback(),
  );
  await typeDraft(page);
  await press(page, "Enter");
  await poll(() => storedText(page)).toContain("reelmesh-outbox");

  await signOut(page);
  await expectText(page.getByRole("dialog"), "haven't been sent yet");
  await button(page.getByRole("dialog"), "Sign out").click();
  await expect(page).toHaveURL(SIGN_IN);
  expect(await storedText(page)).not.toContain("Not for Ben");
});
