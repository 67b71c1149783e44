import { expect, test } from "../support/fixtures.mjs";
import { openAccountMenu } from "../support/ui.mjs";

test.use({ seed: "empty" });

test("the account menu links to the manual, which has search and navigation", async ({ page }) => {
  await page.goto("/");
  await openAccountMenu(page);
  await expect(page.getByRole("menuitem", { name: "Manual" })).toHaveAttribute("href", "/manual/");

  await page.setViewportSize({ width: 360, height: 700 });
  await page.goto("/manual");
  await page.getByRole("searchbox").fill("bad_cursor");
  await page.getByRole("search").getByRole("link").first().click();
  await expect(page.locator("tr:target")).toContainText("bad_cursor");

  await page.getByRole("button", { name: "Menu" }).click();
  await page.getByRole("navigation", { name: "Pages" }).getByText("Your first video").click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("Your first video");
});
