// Actions and assertions for the guest UI.

import { expect } from "./fixtures.mjs";
import { button, pollVideo } from "./ui.mjs";

/** Creates a review link for videos. */
export const createLink = (api, videos, options = {}) =>
  api.post("/shares", {
    title: "Harbour, cut 3",
    items: videos.map(({ id }) => ({ video: id })),
    ...options,
  });

/** Opens a review link and waits until the player can show frames. */
export async function openLink(page, url) {
  await page.goto(url);
  await loadPlayer(page);
}

/** The guest UI loads its player on the first interaction. */
export async function loadPlayer(page) {
  await expect(page.locator(".scrubber")).toBeVisible();
  await page.locator("h1").first().dispatchEvent("pointerdown");
  await pollVideo(page, "readyState").toBeGreaterThanOrEqual(2);
}

/** Answers the dialog that asks for the guest's name. */
export async function giveName(page, name) {
  await page.getByRole("textbox", { name: "Your name" }).fill(name);
  await button(page, "Continue").click();
}

/** Writes a comment as a guest through the API. `request` is Playwright's fixture, which keeps the guest's cookie. */
export async function commentAsGuest(request, link, video, data) {
  await request.get(link.url);
  await request.get(`${link.url}/review`);
  const response = await request.post(`${link.url}/videos/${video.id}/notes`, { data });
  await expect(response).toBeOK();
}
