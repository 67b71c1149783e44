import { inEachLayout, expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink } from "../support/guest.mjs";
import { PASSWORD } from "../support/seeds.mjs";
import {
  button,
  chooseFromMenu,
  editResponses,
  expectText,
  heading,
  menuItem,
  navigate,
  openAccountMenu,
  press,
} from "../support/ui.mjs";

test.use({ seed: "team" });

/** Makes the UI believe that single sign-on is configured. A system test covers it with a real identity provider. */
const enableSso = (page, edit = (me) => me) =>
  editResponses(page, "**/api/v1/me", (me) => edit({ ...me, has_directory: true }));

const NO_LEADER = { code: "no_leader", detail: "The cluster has no leader." };

const FAILING_WEBHOOK = {
  id: "01930d5d-0000-7000-8000-0000000000d1",
  url: "https://hooks.example/reels",
  kinds: ["video.ready", "comment.created"],
  project: null,
  format: "standard",
  created_at: "2026-01-05T10:00:00Z",
  off: null,
  waiting: 1,
  dropped: 0,
  failing_since: "2026-01-05T11:00:00Z",
  next_try_at: "2099-01-05T11:00:00Z",
  previous_secret_until: null,
};

const FAILED_DELIVERY = {
  id: "01930d5d-0000-7000-8000-0000000000e1",
  kind: "video.ready",
  at: FAILING_WEBHOOK.failing_since,
  subject: "A003_C012.mov",
  video: null,
  state: "waiting",
  tries: 3,
  answered_at: FAILING_WEBHOOK.failing_since,
  status: 503,
  error: null,
};

test("creates a group, gives it a role, removes it with undo, and invites a user", async ({
  page,
  api,
  errors,
}) => {
  await enableSso(page);
  await page.goto("/people");
  const dialog = page.getByRole("dialog");
  const row = (name) =>
    page.getByRole("region", { name: "Groups" }).getByRole("row").filter({ hasText: name });
  await button(page, "New group").click();
  await dialog.getByLabel("Name", { exact: true }).fill("Colour");
  await dialog.getByLabel("Ben Ito").check();
  await dialog.getByLabel("SSO group").fill("reels-colour");
  await button(dialog, "Save").click();
  await expectText(row("Colour"), "Ben Ito");
  await expectText(row("Colour"), "Synced with SSO group reels-colour");

  await chooseFromMenu(page, "Actions for Colour", "Edit group");
  await dialog.getByLabel("Name", { exact: true }).fill("Grading");
  await dialog.getByLabel("Ana Sá").check();
  await expectAccessible(page, "group dialog");
  await press(page, "Enter");
  await expectText(row("Grading"), "Ana Sá, Ben Ito");

  await page.getByRole("link", { name: "Projects", exact: true }).click();
  await page.getByRole("table").getByRole("link", { name: "Library" }).click();
  await button(page, "Add member").click();
  await dialog.getByLabel("User or group").selectOption({ label: "Grading" });
  await button(dialog, "Add").click();
  await page.getByLabel("Role for Grading").selectOption("editor");
  await poll(async () => (await api.list("/projects")).flatMap(({ members }) => members)).toContainEqual(
    expect.objectContaining({ name: "Grading", level: "editor" }),
  );

  await page.getByRole("link", { name: "Users", exact: true }).click();
  await chooseFromMenu(page, "Actions for Grading", /^Delete/);
  await expect(row("Grading")).toHaveCount(0);
  await press(page, "Control+z");
  await expect(row("Grading")).toBeVisible();

  await test.step("the invitation link is shown if adding the user to the project fails", async () => {
    errors.allow(/503/);
    await page.route("**/members/*", (route) => route.fulfill({ status: 503, json: NO_LEADER }), {
      times: 1,
    });
    await button(page, "Invite user").click();
    await dialog.getByLabel("Email or username").fill("lou");
    await dialog.getByLabel("Project", { exact: true }).selectOption("Coast");
    await expectAccessible(page, "invite dialog");
    await button(dialog, "Invite").click();
    await expectText(dialog, `lou was invited, but adding them to Coast failed. ${NO_LEADER.detail}`);
    await expectText(dialog, "/invitation?code=");
    await button(dialog, "Try again").click();
    await expectText(dialog, "lou was added to Coast with the role Viewer.");
    await expectText(page.getByRole("row", { name: /^lou/ }), "Coast");
  });
});

test("the account pages save the theme, report a failed sign-out, and link single sign-on", async ({
  page,
  errors,
}) => {
  errors.allow(/503/);
  await page.route("**/api/v1/session", (route) => route.fulfill({ status: 503, json: NO_LEADER }));
  let isConnected = false;
  await enableSso(page, (me) => ({ ...me, person: { ...me.person, is_by_directory: isConnected } }));
  await page.route("**/api/v1/sign-in/oidc*", (route) => {
    isConnected = true;
    return route.fulfill({ status: 303, headers: { location: "/account" } });
  });
  await page.goto("/");
  await openAccountMenu(page);
  await expect(menuItem(page, "Settings")).toBeFocused();
  await page.getByRole("menuitemradio", { name: "Dark" }).click();
  await expectAccessible(page, "account menu");
  await menuItem(page, "Settings").click();
  await page.emulateMedia({ colorScheme: "light" });
  await page.reload();
  await expect(page.locator("html")).toHaveCSS("color-scheme", "dark");

  await openAccountMenu(page);
  await menuItem(page, "Sign out").click();
  await expectText(page, NO_LEADER.detail);
  await expect(page).toHaveURL("/account");

  await press(page, "Escape");
  await button(page, "Link your SSO account").click();
  await expectText(page, "Your SSO account is linked.");
});

inEachLayout(() => {
  test("the team's pages and the sign-in page are accessible", async ({ page, context, api, videos }) => {
    await api.post("/groups", { name: "Grading" });
    await api.post("/rules", { name: "Selects", preset: "dnxhr-lb", filter: { tags: "Select" } });
    await api.post("/api-tokens", { name: "edit bay" });
    await createLink(api, [videos.main]);
    await api.delete(`/videos/${videos.second.id}`);
    // A real webhook would need a server to deliver to.
    const list = (item) => (route) => route.fulfill({ json: { items: [item], total: 1, next_cursor: null } });
    await page.route("**/api/v1/webhooks", list(FAILING_WEBHOOK));
    await page.route("**/api/v1/webhooks/*/deliveries", list(FAILED_DELIVERY));
    await page.goto("/account");
    for (const [path, text] of [
      ["/account", "ana@studio.example"],
      ["/people", "Grading"],
      ["/projects", "Coast"],
      [`/projects?project=${videos.main.project}`, "Ben Ito"],
      ["/trash", videos.second.filename],
      ["/history", videos.second.filename],
      ["/links", "Harbour, cut 3"],
      ["/rules", "Selects"],
      ["/webhooks", "hooks.example"],
    ]) {
      await navigate(page, path);
      await expectText(page.getByRole("main"), text);
      for (const summary of await page.locator(".settings-page summary").all()) await summary.click();
      await expectAccessible(page);
    }
    await chooseFromMenu(page, "Actions for hooks.example", "Recent deliveries");
    await expectText(page.getByRole("dialog"), FAILED_DELIVERY.subject);
    await expectAccessible(page, "deliveries");
    await navigate(page, "/rules");
    await button(page, "Add rule").click();
    await expectAccessible(page, "new rule");

    // The open page would report its lost session as an error.
    await page.goto("about:blank");
    await context.clearCookies();
    await page.goto("/");
    await expect(page).toHaveURL(/\/sign-in$/);
    await expectAccessible(page, "sign-in");
    await page.getByRole("textbox").first().fill("ben@studio.example");
    await page.getByLabel("Password").fill(PASSWORD);
    await press(page, "Enter");
    await expect(heading(page, "All items")).toBeVisible();
  });
});
