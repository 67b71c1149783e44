// A story of comments that guests see and write, with drawings on the picture, on the mock.

import assert from "node:assert/strict";
import { fetchJson } from "../../scripts/common/api.mjs";
import { until } from "../../scripts/common/wait.mjs";
import { axeViolations, screenshot } from "./page.mjs";
import { openVideo, press, send } from "./visit.mjs";

export function noteStories(visit) {
  return { guestNotes: () => visit({}, guestNotes, { bypassCSP: true }) };
}

/** A note with a drawing is shown to guests; a note of an older version finds its frame. */
async function guestNotes(page, url) {
  const id = await openVideo(page, url);
  const markers = async () => (await fetchJson(`${url}/api/v1/videos/${id}/markers`)).items;
  await press(page, "Home", "Shift+ArrowRight", "m");
  await page.keyboard.type("Too bright");
  await page.getByRole("button", { name: "Draw", exact: true }).click();
  const board = await page.locator("[data-board]").boundingBox();
  await page.getByRole("button", { name: "Arrow" }).click();
  await page.mouse.move(board.x + board.width * 0.3, board.y + board.height * 0.4);
  await page.mouse.down();
  await page.mouse.move(board.x + board.width * 0.5, board.y + board.height * 0.6, { steps: 4 });
  await page.mouse.up();
  await page.getByRole("checkbox", { name: "Visible to guests" }).check();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "note-drawing");
  await page.getByRole("button", { name: "Add comment" }).click();
  await page.locator(".thread-text", { hasText: "Too bright" }).waitFor();
  const [marker] = await markers();
  assert.deepEqual([marker.in_frame, marker.shared, marker.strokes[0].shape], [25, true, "arrow"]);

  const drawing = page.locator(".player-stage .drawings");
  await drawing.waitFor();
  await press(page, "ArrowRight");
  await drawing.waitFor({ state: "detached" });
  await press(page, "ArrowLeft");
  await drawing.waitFor();
  await page.getByRole("button", { name: "Visible to guests: Too bright" }).press("Enter");
  await until("guests no longer see it", async () => !(await markers())[0].shared);

  await send("POST", `${url}/api/v1/videos/${id}/markers`, {
    in_frame: 60,
    text: "Wrong logo",
    author: "Carla",
    guest: true,
    shared: true,
    is_doubtful: true,
  });
  const note = page.getByRole("listitem").filter({ hasText: "Wrong logo" });
  await note.getByText("Guest", { exact: true }).waitFor();
  await note.getByText("Is this the right frame?").waitFor();
  await screenshot(page, "note-carried");
  await note.getByRole("button", { name: "Move to the frame shown" }).press("Enter");
  await note.getByText("Is this the right frame?").waitFor({ state: "detached" });
  await until("it stands here", async () => (await markers()).every(({ in_frame }) => in_frame === 25));

  const readers = page.getByRole("combobox", { name: "Who can see them" });
  await readers.selectOption("Only for the team");
  await note.waitFor({ state: "detached" });
  await readers.selectOption("Visible to guests");
  await note.waitFor();
  await page.locator(".thread-text", { hasText: "Too bright" }).waitFor({ state: "detached" });

  assert.equal(
    await note.getByRole("button", { name: "Edit Wrong logo" }).count(),
    0,
    "only the guest edits it",
  );
  await note.getByRole("button", { name: "Reply to Wrong logo" }).press("Enter");
  await page.keyboard.type("Will be changed");
  await note.getByRole("button", { name: "Send to guests" }).waitFor();
  await screenshot(page, "reply-to-guest");
  await press(page, "Enter");
  const replies = async () => (await markers()).flatMap(({ comments }) => comments);
  await until("the guest sees the reply", async () => (await replies())[0]?.shared);

  // An internal draft stays internal after a reload.
  await note.getByRole("button", { name: "Reply to Wrong logo" }).press("Enter");
  await page.keyboard.type("Ask legal first");
  await note.getByRole("checkbox", { name: "Visible to guests" }).uncheck();
  await page.reload();
  await note.getByRole("button", { name: "Send internally" }).click();
  const label = note.getByText("Internal", { exact: true });
  await label.waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "reply-internal");
  await note.getByRole("button", { name: "Visible to guests: Ask legal first" }).click();
  await label.waitFor({ state: "detached" });
  await until("the reply is shared", async () => (await replies())[1].shared);

  // A comment that is restored from the trash is listed again without a reload.
  await note.getByRole("button", { name: "Delete Wrong logo" }).click();
  await page.getByRole("button", { name: "Dismiss" }).click();
  await until("it is deleted", async () => (await markers()).length === 1);
  await page.getByRole("link", { name: "Library" }).first().click();
  await page.getByRole("link", { name: "Trash" }).click();
  const trashed = page.getByRole("region", { name: "Comments" });
  await trashed.getByText("2 replies").waitFor();
  assert.deepEqual(await axeViolations(page), []);
  await screenshot(page, "trash");
  await trashed.getByRole("button", { name: "Restore: “Wrong logo”" }).click();
  await trashed.waitFor({ state: "detached" });
  await page.evaluate(() => history.go(-2));
  await note.getByText("Ask legal first").waitFor();
}
