import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { button, expectFrame, expectText, showVideo } from "../support/ui.mjs";

test.use({ seed: "team" });

test("the inbox opens new comments at their frame, and mentions notify users", async ({
  page,
  node,
  api,
  videos,
}) => {
  await page.goto("/");
  const ben = new Client(node.url, node.seed.sessions.ben);
  const path = `/videos/${videos.main.id}/markers`;
  const own = await api.post(path, { text: "Too dark?", in_frame: 3 });
  await ben.post(`/markers/${own.id}/comments`, { text: "Yes" });
  await ben.post(path, { text: "@Ana Sá: cut here", in_frame: 40 });
  await page.getByRole("link", { name: "Inbox 2 unread" }).click();
  const items = page.locator(".inbox-item");
  await expect(items).toHaveText([/mentioned you.*cut here/, /replied.*Yes/]);
  await expectAccessible(page);

  await button(page, "Unread").click();
  await items.first().getByRole("link").click();
  await expectFrame(page, 40);
  await page.getByRole("navigation").getByRole("link", { name: "Inbox" }).click();
  await expect(items).toHaveText([/Yes/]);
  await button(page, "Mark all as read").click();
  await expect(page.locator(".unread-count")).toHaveCount(0);
  expect(await api.list("/inbox?unread=true")).toEqual([]);
  expect(await ben.list("/inbox?unread=true")).toHaveLength(1);

  await test.step("mention users, and be mentioned", async () => {
    await showVideo(page, videos.silent);
    const field = page.getByLabel(/^Comment at/);
    const suggestions = page.getByRole("listbox", { name: "Users to mention" });
    await field.pressSequentially("Check this, @");
    await expect(suggestions.getByRole("option").nth(1)).toBeVisible();
    await expectAccessible(page);
    for (const key of ["ArrowDown", "ArrowUp", "Enter"]) await field.press(key);
    await expect(field).toHaveValue("Check this, @Ben Ito ");
    await field.pressSequentially("and @kim");
    await suggestions.getByRole("option", { name: "kim@studio.example" }).click();
    await expect(field).toHaveValue("Check this, @Ben Ito and @kim@studio.example ");
    await field.pressSequentially("@zoe");
    await expect(suggestions).toHaveCount(0);
    await field.press("Enter");
    await expect(page.locator(".thread-text strong")).toHaveText(["@Ben Ito", "@kim@studio.example"]);

    await ben.post(`/videos/${videos.second.id}/markers`, { text: "@Ana Sá: too bright", in_frame: 3 });
    const notifications = page.getByRole("region", { name: "Notifications" });
    await expectText(notifications, `Ben Ito mentioned you on ${videos.second.filename}.`);
    // The notification of the earlier mention may still be there.
    await notifications.locator(`a[href*="${videos.second.id}"]`, { hasText: "Show" }).click();
    await expect(page).toHaveURL(new RegExp(`/videos/${videos.second.id}`));
    await expectText(page.locator(".thread[aria-current=true]"), "too bright");
  });
});
