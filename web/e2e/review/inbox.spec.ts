import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { button, expectFrame } from "../support/ui.mjs";

test.use({ seed: "team" });

test("the inbox counts new comments, and opens them at their frame", async ({ page, node, api, videos }) => {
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
});
