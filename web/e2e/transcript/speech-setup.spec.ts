import { expect, test } from "../support/fixtures.mjs";
import { button, expectText } from "../support/ui.mjs";

test("an administrator downloads a speech model", async ({ page }) => {
  // Only the choices come from the node, so that the test needs no internet access.
  const running = { model: "small", state: "downloading", done_bytes: 1, size_bytes: 4, error: null };
  let latest: object | null = null;
  await page.route("**/api/v1/speech/download", async (route) => {
    if (route.request().method() === "GET") {
      const response = await route.fetch();
      return route.fulfill({ json: { ...(await response.json()), latest } });
    }
    expect(route.request().postDataJSON()).toEqual({ model: "auto" });
    latest = running;
    return route.fulfill({ status: 202, json: latest });
  });

  await page.goto("/nodes#speech");
  await button(page, "Enable transcription").click();
  await expect(page.getByRole("progressbar", { name: "Downloading small" })).toHaveAttribute(
    "aria-valuenow",
    "25",
  );

  latest = { ...running, state: "failed", error: "The mirror timed out." };
  await expectText(page, "The mirror timed out.");

  await button(page, "Enable transcription").click();
  await expect(button(page, "Cancel download")).toBeEnabled();
  latest = null;
  await expect(page.getByText("The node no longer reports the download.")).toBeVisible();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
