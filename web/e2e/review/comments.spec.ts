import { expectAccessible } from "../support/accessibility.mjs";
import { CLIPBOARD, expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { commentAsGuest, createLink } from "../support/guest.mjs";
import { playable } from "../support/page.mjs";
import {
  button,
  comment,
  editResponses,
  enter,
  expectFrame,
  expectText,
  expectVideoCount,
  heading,
  menuItem,
  openLibrary,
  openVideo,
  press,
  tabTo,
} from "../support/ui.mjs";

test.use(CLIPBOARD);

const commentsOn = (api, { id }) => api.list(`/videos/${id}/markers`);

test("adds, answers, resolves and deletes comments with the keyboard", async ({ page, api, videos }) => {
  const stored = poll(() => commentsOn(api, videos.main));
  await openVideo(page, videos.main);
  await expect(page.locator(".timeline-strip canvas")).toBeVisible();
  // Typing starts at once: no letter may be taken as a player shortcut.
  await press(page, "Home", ...Array(7).fill("ArrowRight"), "m");
  await page.keyboard.type("Boom in shot");
  await expect(page.getByRole("textbox", { name: "Comment at 01:00:00:07" })).toHaveValue("Boom in shot");
  await press(page, "Tab", "ArrowRight");
  await page.getByRole("textbox", { name: "Your name" }).fill("Ruth");
  await press(page, "Enter");
  await expect(comment(page, "Boom in shot")).toBeVisible();
  await stored.toMatchObject([{ in_frame: 7, out_frame: 8, colour: "yellow", author: "Ruth" }]);

  await press(page, "Shift+2", "i", "Shift+ArrowRight", "o", "m");
  await expect(page.getByRole("textbox", { name: "Comment at 01:00:01:15 – 01:00:02:15" })).toBeFocused();
  await enter(page, "Grade this");
  await expect(comment(page, "Grade this")).toBeVisible();
  await stored.toMatchObject([{}, { in_frame: 40, out_frame: 66 }]);

  for (const [key, frame] of [
    ["Home", 0],
    ["]", 7],
    ["]", 40],
    ["[", 7],
  ]) {
    await press(page, key);
    await expectFrame(page, frame);
  }

  await test.step("marks that are elsewhere don't take a comment from the current frame", async () => {
    await expect(page.getByTestId("mark-out")).toHaveText("01:00:02:15");
    await expect(page.getByRole("textbox", { name: "Comment at 01:00:00:07", exact: true })).toBeVisible();
  });

  await tabTo(page, "Reply to Boom in shot");
  await press(page, "Enter");
  await expect(page.getByRole("textbox", { name: "Reply to Boom in shot" })).toBeFocused();
  await enter(page, "Painted out");
  await expect(comment(page, "Painted out")).toBeVisible();
  const thread = page.locator(".thread", { hasText: "Boom in shot" });
  await button(thread, /^Resolve/).press("Enter");
  await expectText(thread, "Resolved by Ruth");
  await poll(() => api.get(`/videos/${videos.main.id}`)).toMatchObject({ open_markers: 1 });
  await page.getByRole("checkbox", { name: "Hide resolved" }).check();
  await expect(thread).toHaveCount(0);

  await button(page, "Delete Grade this").press("Enter");
  await expectText(page, "All comments are resolved.");
  await press(page, "Control+z");
  await expect(comment(page, "Grade this")).toBeVisible();
});

/** Expects a comment on frames 40 to 65, a link to them in the clipboard, and the next video to be open. */
async function expectReviewed(page, api, { main, second }) {
  await expect(heading(page, second.filename)).toBeVisible();
  expect(await commentsOn(api, main)).toMatchObject([{ in_frame: 40, out_frame: 66, text: "Too dark" }]);
  const link = await page.evaluate(() => navigator.clipboard.readText());
  expect(link).toBe(`${api.url}/videos/${main.id}?in=40&out=66`);
}

test("reviews a take with the keyboard alone", { tag: "@long" }, async ({ page, api, videos }) => {
  await openLibrary(page);
  await press(page, "/");
  await page.keyboard.type("A003");
  await expect(page).toHaveURL("/?q=A003");
  await expectVideoCount(page, 2);
  await press(page, "Enter", "Enter");
  await playable(page);
  await press(page, "Shift+2", "i", "Shift+ArrowRight", "o", "m");
  await enter(page, "Too dark");
  await expect(comment(page, "Too dark")).toBeVisible();
  await press(page, "c");
  await expectText(page, "Link to the marked range copied.");
  await press(page, "Shift+N");
  await expectReviewed(page, api, videos);
});

test("reviews a take with the mouse", { tag: "@long" }, async ({ page, api, videos }) => {
  await openLibrary(page);
  await page.locator("a.card").first().click();
  await playable(page);
  const { x, y, width } = await page.locator(".timeline").boundingBox();
  for (const [frame, mark] of [
    [40, "Mark in"],
    [65, "Mark out"],
  ]) {
    await page.mouse.click(x + (width * (frame + 0.5)) / 200, y + 30);
    await expectFrame(page, frame);
    await button(page, mark).click();
  }
  await page.getByRole("textbox", { name: /^Comment at/ }).click();
  await page.keyboard.type("Too dark");
  await button(page, "Add comment").click();
  await expect(comment(page, "Too dark")).toBeVisible();
  await button(page, "Share").click();
  await menuItem(page, "Copy link to the marked range").click();
  await expectText(page, "Link to the marked range copied.");
  await button(page, "Next video").click();
  await expectReviewed(page, api, videos);
});

test(
  "concurrent edits of a comment lose no text",
  { tag: "@long" },
  async ({ page, api, videos, errors }) => {
    errors.allow(/409/);
    const { id } = await api.post(`/videos/${videos.main.id}/markers`, { in_frame: 0, text: "Too dark" });
    const field = page.getByRole("textbox", { name: /^Edit Too dark/ });
    const edit = async (text) => {
      await button(page, /^Edit Too dark/).click();
      await field.fill(text);
    };
    await openVideo(page, videos.main);
    await edit("Too dark (Mia)");
    await api.patch(`/markers/${id}`, { text: "Too dark (Ben)" });
    await expectText(page, "While you were editing, this comment was changed to: Too dark (Ben)");
    await field.fill("Too dark (Mia and Ben)");
    // Neither Enter nor leaving the field overwrites the other edit.
    await field.press("Enter");
    await field.blur();
    await expect(field).toHaveValue("Too dark (Mia and Ben)");
    expect(await api.get(`/markers/${id}`)).toMatchObject({ text: "Too dark (Ben)" });
    await button(page, "Replace with my text").click();
    await expect(comment(page, "Too dark (Mia and Ben)")).toBeVisible();

    // The other edit arrives just before this one.
    const editFirst = async (route) => {
      await api.patch(`/markers/${id}`, { text: "Too dark again" });
      await route.continue();
    };
    await page.route("**/api/v1/markers/*", editFirst, { times: 1 });
    await edit("Too dark for me");
    const conflict = page.waitForResponse((response) => response.status() === 409);
    await field.press("Enter");
    await conflict;
    await expect(field).toHaveValue("Too dark for me");
    await expectText(page, /this comment was changed/);
    await button(page, "Discard my text").click();
    await expect(comment(page, "Too dark again")).toBeVisible();
  },
);

test("keeps drafts and marks across navigation and reloads", { tag: "@long" }, async ({ page, videos }) => {
  const field = page.getByRole("textbox", { name: /^Comment at/ });
  await openVideo(page, videos.main);
  await press(page, "Shift+2", "i", "m");
  await page.keyboard.type("Half a thou");
  await page.getByRole("link", { name: "Library", exact: true }).click();
  await expect(page.locator("a.card").first()).toBeVisible();
  await page.goBack();
  await expect(page.getByTestId("mark-in")).toHaveText("01:00:01:15");
  await page.reload();
  await expect(page.getByTestId("mark-in")).toHaveText("01:00:01:15");

  await press(page, "m");
  await expect(field).toHaveValue("Half a thou");
  await press(page, "End");
  await enter(page, "ght");
  await expect(comment(page, "Half a thought")).toBeVisible();
  await press(page, "Alt+x", "m");
  await expect(field).toHaveValue("");
  await poll(() => page.evaluate(() => Object.keys(localStorage).filter((key) => /draft/.test(key)))).toEqual(
    [],
  );
});

test("shows a drawing on its frame and shares it with guests", async ({ page, api, videos }) => {
  const stored = poll(() => commentsOn(api, videos.main));
  await openVideo(page, videos.main);
  await press(page, "Home", "Shift+ArrowRight", "m");
  await page.keyboard.type("Too bright");
  await button(page, "Draw").click();
  await button(page, "Arrow").click();
  const { x, y, width, height } = await page.locator("[data-board]").boundingBox();
  await page.mouse.move(x + width * 0.3, y + height * 0.4);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.5, y + height * 0.6, { steps: 4 });
  await page.mouse.up();
  await page.getByRole("checkbox", { name: "Visible to guests" }).check();
  await expectAccessible(page);
  await button(page, "Add comment").click();
  await stored.toMatchObject([{ in_frame: 25, shared: true, strokes: [{ shape: "arrow" }] }]);
  await expect(comment(page, "Too bright")).toBeVisible();

  const drawing = page.locator(".player-stage .drawings");
  await expect(drawing).toBeVisible();
  await press(page, "ArrowRight");
  await expect(drawing).toHaveCount(0);
  await page.locator(".timeline-marker span").click();
  await expect(drawing).toBeVisible();
  await expect(button(page, "Go to 01:00:01:00 and show the drawing")).toBeVisible();

  await button(page, "Visible to guests: Too bright").press("Enter");
  await stored.toMatchObject([{ shared: false }]);
});

test(
  "answers a guest's comment, deletes it and restores it from the trash",
  { tag: "@long" },
  async ({ page, request, api, videos }) => {
    await api.post(`/videos/${videos.main.id}/markers`, { in_frame: 3, text: "For the team" });
    const link = await createLink(api, [videos.main]);
    await commentAsGuest(request, link, videos.main, { in_frame: 60, text: "Wrong logo", name: "Carla" });
    const replies = poll(async () => (await commentsOn(api, videos.main))[1].comments);
    await openVideo(page, videos.main);
    const thread = page.getByRole("listitem").filter({ hasText: "Wrong logo" });
    await expectText(thread, /^Guest$/);
    await expect(button(thread, "Edit Wrong logo")).toHaveCount(0);

    const audience = page.getByRole("combobox", { name: "Visibility" });
    await audience.selectOption("Internal");
    await expect(page.locator(".thread-text")).toHaveText(["For the team"]);
    await audience.selectOption("Visible to guests");
    await expect(page.locator(".thread-text")).toHaveText(["Wrong logo"]);

    await button(thread, "Reply to Wrong logo").press("Enter");
    await expect(button(thread, "Send to guests")).toBeVisible();
    await enter(page, "Will be changed");
    await replies.toMatchObject([{ shared: true }]);

    await test.step("an internal draft stays internal after a reload", async () => {
      await button(thread, "Reply to Wrong logo").press("Enter");
      await page.keyboard.type("Ask legal first");
      await thread.getByRole("checkbox", { name: "Visible to guests" }).uncheck();
      await page.reload();
      await button(thread, "Send internally").click();
      await expectText(thread, /^Internal$/);
      await expectAccessible(page);
      await button(thread, "Visible to guests: Ask legal first").click();
      await expect(thread.getByText(/^Internal$/)).toHaveCount(0);
      await replies.toMatchObject([{ shared: true }, { shared: true }]);
    });

    await button(thread, "Delete Wrong logo").click();
    await button(page, "Dismiss").click();
    await poll(() => commentsOn(api, videos.main)).toHaveLength(1);
    await page.getByRole("link", { name: "Library" }).first().click();
    await page.getByRole("link", { name: "Trash" }).click();
    const trashed = page.getByRole("region", { name: "Comments" });
    await expectText(trashed, "2 replies");
    await expectAccessible(page);
    await button(trashed, "Restore: “Wrong logo”").click();
    await expect(trashed).toHaveCount(0);
    await page.evaluate(() => history.go(-2));
    await expectText(thread, "Ask legal first");
  },
);

test(
  "moves a carried-over comment whose frame is uncertain",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await api.post(`/videos/${videos.main.id}/markers`, { in_frame: 60, text: "Wrong logo" });
    await editResponses(page, "**/api/v1/videos/*/markers", (list) => ({
      ...list,
      items: list.items.map((item) => ({ ...item, is_doubtful: item.in_frame === 60 })),
    }));
    await openVideo(page, videos.main);
    await expectText(page, "Is this the right frame?");
    await press(page, "Shift+ArrowRight");
    await button(page, "Move to current frame").press("Enter");
    await expect(page.getByText("Is this the right frame?")).toHaveCount(0);
    await poll(() => commentsOn(api, videos.main)).toMatchObject([{ in_frame: 25 }]);
  },
);

test("prints comments with their frames and drawings", { tag: "@long" }, async ({ page, api, videos }) => {
  const { id } = videos.main;
  const arrow = {
    shape: "arrow",
    colour: "yellow",
    points: [
      [52_000, 52_000],
      [33_000, 36_000],
    ],
  };
  await api.put(`/videos/${id}/verdicts`, { name: "Ana", decision: "approved" });
  for (let index = 0; index < 9; index += 1) {
    const marker = await api.post(`/videos/${id}/markers`, {
      in_frame: index * 20 + 3,
      out_frame: index * 20 + (index % 3 === 0 ? 28 : 4),
      text:
        index === 4 ? "The left side is too bright. ".repeat(15).trim() : `Comment ${index}\nwith two lines`,
      author: "Ruth",
      shared: index < 2,
      strokes: index % 4 === 0 ? [arrow] : [],
    });
    if (index % 2 === 0)
      await api.post(`/markers/${marker.id}/comments`, {
        text: "I will check.",
        author: "Jan",
        shared: false,
      });
  }
  await page.goto(`/videos/${id}`);
  await button(page, "Export").click();
  await page.getByRole("link", { name: "Print or save as PDF" }).click();
  await expect(button(page, "Print or save as PDF")).toBeEnabled();
  await expect(page.locator(".note-picture img")).toHaveCount(9);
  await expect(page.locator(".note-picture .drawings")).toHaveCount(3);
  for (const text of ["Approved by Ana", "01:00:03:08", /^Internal$/]) await expectText(page, text);
  await expectAccessible(page);

  for (const format of ["A4", "Letter"]) {
    const pages = (await page.pdf({ format })).toString("latin1").match(/\/Type\s*\/Page\b/g).length;
    expect(pages, `${format} pages`).toBeGreaterThanOrEqual(2);
    expect(pages, `${format} pages`).toBeLessThanOrEqual(5);
  }

  await page.getByLabel("Only comments visible to guests").check();
  await expect(page.locator(".note")).toHaveCount(2);
  await expect(page.getByText("I will check.")).toHaveCount(0);
});

test.describe("with users", () => {
  test.use({ seed: "team" });

  test(
    "a reviewer comments on a phone, and a viewer can only read",
    { tag: "@long" },
    async ({ newPage, node, api, videos }) => {
      await api.post(`/videos/${videos.main.id}/clips`, { name: "Crane", in_frame: 52, out_frame: 124 });
      const page = await newPage({ session: node.seed.sessions.kim, ...PHONE });
      const field = page.getByRole("textbox", { name: /^Comment at/ });
      await openVideo(page, videos.main);
      await expect(field).toBeInViewport({ ratio: 1 });
      await expect(button(page, "Add comment")).toBeHidden();
      await field.tap();
      await page.keyboard.type("Too dark");
      await button(page, "Add comment").tap();
      await button(page, "Actions for Too dark").tap();
      await expect(button(page, "Reply to Too dark")).toBeVisible();
      await expectAccessible(page);

      node.command(["projects", "member", "Library", "kim@studio.example", "viewer"]);
      await page.reload();
      await button(page, "Actions for Too dark").tap();
      await expect(button(page, "Copy link to Too dark")).toBeVisible();
      const forbidden = button(
        page,
        /^(Reply|Resolve|Edit|Delete|Approve|Download|More actions|Re(name|nder) |Save|Create)/,
      );
      await expect(forbidden.or(field)).toHaveCount(0);
      await page.getByRole("tab", { name: /^Subclips/ }).tap();
      await expect(button(page, "Play Crane")).toBeVisible();
      await expect(forbidden).toHaveCount(0);
    },
  );
});
