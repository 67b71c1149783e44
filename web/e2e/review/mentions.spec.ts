import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, test } from "../support/fixtures.mjs";
import { expectText, openVideo } from "../support/ui.mjs";

test.use({ seed: "team" });

test("mentions users and shows a notification when mentioned", async ({ page, node, videos }) => {
  await openVideo(page, videos.main);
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

  const ben = new Client(node.url, node.seed.sessions.ben);
  await ben.post(`/videos/${videos.second.id}/markers`, { text: "@Ana Sá: too bright", in_frame: 3 });
  const notifications = page.getByRole("region", { name: "Notifications" });
  await expectText(notifications, `Ben Ito mentioned you on ${videos.second.filename}.`);
  await notifications.getByRole("link", { name: "Show" }).click();
  await expect(page).toHaveURL(new RegExp(`/videos/${videos.second.id}`));
  await expectText(page.locator(".thread[aria-current=true]"), "too bright");
});
