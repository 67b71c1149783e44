// Responses that arrive after the user or a colleague has done something else.

import { expect, poll, test } from "../support/fixtures.mjs";
import { button, chooseFromMenu, enter, openVideo, press } from "../support/ui.mjs";

/** Holds back the response to the next request for `url`, until the returned function is called. */
async function holdResponse(page, url) {
  let release = () => undefined;
  const released = new Promise((resolve) => {
    release = resolve;
  });
  const hold = async (route) => {
    const response = await route.fetch();
    await released;
    await route.fulfill({ response });
  };
  await page.route(url, hold, { times: 1 });
  return release;
}

test("a late response keeps new input, and deletions and restores by others", async ({
  page,
  api,
  videos,
}) => {
  const path = `/videos/${videos.main.id}`;
  await openVideo(page, videos.main);
  await expect(page.locator(".timeline-strip canvas")).toBeVisible();

  await test.step("comments", async () => {
    const field = page.getByRole("textbox", { name: /^Comment at/ });
    const release = await holdResponse(page, `**${path}/markers`);
    await field.focus();
    await enter(page, "First");
    await expect(page.locator(".thread")).toHaveCount(1);
    await field.selectText();
    await field.pressSequentially("Firstly");
    await api.delete(`/markers/${(await api.list(`${path}/markers`))[0].id}`);
    await expect(page.locator(".thread")).toHaveCount(0);
    release();
    await expect(button(page, "Add comment")).toBeEnabled();
    await expect(field).toHaveValue("Firstly");
    await expect(page.locator(".thread")).toHaveCount(0);
    await press(page, "Escape");
  });

  await test.step("Enter queues a comment on its own frame while another is saving", async () => {
    await page.getByRole("textbox", { name: /^Comment at/ }).clear();
    const release = await holdResponse(page, `**${path}/markers`);
    await enter(page, "One");
    await press(page, "Shift+ArrowRight", "m");
    await enter(page, "Two");
    await press(page, "End");
    release();
    await poll(() => api.list(`${path}/markers`)).toMatchObject([
      { text: "One", in_frame: 0 },
      { text: "Two", in_frame: 25 },
    ]);
  });

  await test.step("subclips", async () => {
    const release = await holdResponse(page, `**${path}/clips`);
    await press(page, "Home", "i", "Shift+ArrowRight", "o", "Enter");
    await enter(page, "Gulls");
    await expect(page.locator(".clip")).toHaveCount(1);
    await press(page, "Shift+ArrowRight", "o");
    await expect(page.getByTestId("mark-out")).toHaveText("01:00:02:00");
    release();
    await expect(page.getByText("Saved “Gulls”")).toBeVisible();
    await expect(page.getByTestId("mark-out")).toHaveText("01:00:02:00");

    const [{ id }] = (await api.get(path)).clips;
    await chooseFromMenu(page, "Actions for Gulls", "Delete");
    await button(page.getByRole("region", { name: "Notifications" }), "Dismiss")
      .last()
      .click();
    await poll(async () => (await api.get(path)).clips).toEqual([]);
    await api.post(`/trash/clips/${id}/restore`);
    await expect(page.locator(".clip")).toHaveCount(1);
  });
});
