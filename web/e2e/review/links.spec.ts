import { expectAccessible } from "../support/accessibility.mjs";
import { CLIPBOARD, expect, poll, test } from "../support/fixtures.mjs";
import { createLink } from "../support/guest.mjs";
import {
  button,
  chooseFromMenu,
  editResponses,
  expectText,
  menuItem,
  openLibrary,
  openVideo,
  press,
  selectionBar,
  selectVideos,
  showVideo,
} from "../support/ui.mjs";

test.use(CLIPBOARD);

test("creates, edits and revokes a review link with the keyboard", async ({ page, api, videos }) => {
  const stored = async () => (await api.list("/shares"))[0];
  const dialog = page.getByRole("dialog");
  await openVideo(page, videos.main);
  await chooseFromMenu(page, "Share", /^Create review link/);
  await dialog.getByLabel("Title").fill("Cut 3");
  await dialog.getByLabel("Always the latest version").check();
  await dialog.getByLabel("Downloads", { exact: true }).selectOption("MP4 + Proxies");
  await dialog.getByLabel("Password").fill("open sesame");
  await expect(dialog.getByLabel("Expires")).not.toHaveValue("");
  await dialog.getByLabel("Expires").fill("2099-03-31");
  await expectAccessible(page, "share dialog");
  await dialog.getByLabel("Title").press("Enter");
  await expectText(dialog, "Link copied to the clipboard.");
  await expectText(dialog, "This link works only on this computer.");
  const link = await stored();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(link.url);
  expect(link).toMatchObject({
    items: [{ newest_of: videos.main.id }],
    has_passphrase: true,
    comments: true,
    download: ["proxy"],
    download_mp4: true,
  });

  await test.step("the list shows how much a guest has watched", async () => {
    // The node saves visits only once a minute.
    const watched = [{ video: videos.main.id, filename: videos.main.filename, permille: 600 }];
    const visits = [
      { guest: link.id, name: "Carla", first_at: link.created_at, last_at: link.created_at, watched },
    ];
    await editResponses(page, /\/api\/v1\/shares(\?|$)/, (list) => ({
      ...list,
      items: list.items.map((item) => ({ ...item, visits })),
    }));
    await dialog.getByRole("link", { name: "All review links" }).press("Enter");
    await page.getByText("Opened by 1 guest").click();
    await expectText(page, /60\s?% watched/);
    await expectAccessible(page);
  });

  await chooseFromMenu(page, "Actions for Cut 3", "Edit");
  await expect(dialog.getByLabel("Expires")).toHaveValue("2099-03-31");
  await dialog.getByLabel("Remove password").check();
  await dialog.getByLabel("Comment and draw").uncheck();
  await dialog.getByLabel("Title").press("Enter");
  await expect(dialog).toHaveCount(0);
  expect(await stored()).toMatchObject({
    has_passphrase: false,
    comments: false,
    ends_at: link.ends_at,
    download: ["proxy"],
  });

  await chooseFromMenu(page, "Actions for Cut 3", "Disable link");
  await expectText(page, "Link “Cut 3” disabled.");
  expect(await stored()).toMatchObject({ is_open: false });
  await press(page, "Control+z");
  await poll(stored).toMatchObject({ is_open: true });
});

test("shares a selection, a bin and a subclip", { tag: "@long" }, async ({ page, api, videos }) => {
  const dialog = page.getByRole("dialog");
  const submit = async () => {
    await button(dialog, "Create link").click();
    await expectText(dialog, "Link copied to the clipboard.");
    await button(dialog, "Done").click();
    await expect(dialog).toHaveCount(0);
    return (await api.list("/shares"))[0];
  };
  const bin = await api.post("/bins", { name: "Day 4" });
  const clip = await api.post(`/videos/${videos.main.id}/clips`, {
    name: "Harbour",
    in_frame: 10,
    out_frame: 60,
  });

  await openLibrary(page);
  await selectVideos(page, 0, 1);
  await button(selectionBar(page), /^Share/).click();
  expect(await submit()).toMatchObject({ title: "2 videos", videos: 2 });
  await press(page, "Escape");

  await chooseFromMenu(page, "Actions for Day 4", "Create review link");
  expect(await submit()).toMatchObject({ items: [{ bin: bin.id }] });

  await openVideo(page, videos.main);
  await page.getByRole("tab", { name: /^Subclips/ }).click();
  await chooseFromMenu(page, "Actions for Harbour", "Create review link");
  expect(await submit()).toMatchObject({ items: [{ clip: clip.id }], restrict_subclips: true });
});

test.describe("with users", () => {
  test.use({ seed: "team" });

  test("an editor who can't download originals can only revoke a link that offers them", async ({
    newPage,
    node,
    api,
    videos,
  }) => {
    await createLink(api, [videos.main], { title: "Masters", download: ["original"] });
    await api.patch(`/projects/${videos.main.project}`, { editors_download_originals: false });
    const page = await newPage({ session: node.seed.sessions.ben });
    await page.goto("/links");
    await expectText(page, "Only a manager can copy, edit or enable this link");
    await button(page, "Actions for Masters").click();
    await expect(menuItem(page, /./)).toHaveText(["Disable link", /^Delete/]);
    await press(page, "Escape");
    const forbidden = button(page, /^(Copy link|Undo)/);
    await expect(forbidden).toHaveCount(0);
    await chooseFromMenu(page, "Actions for Masters", "Disable link");
    await expectText(page.getByRole("table"), /^Disabled/);
    await expect(forbidden).toHaveCount(0);
    await button(page, "Actions for Masters").click();
    await expect(menuItem(page, /./)).toHaveText([/^Delete/]);

    await press(page, "Escape");
    await showVideo(page, videos.main);
    await button(page, "Proxies").click();
    await expect(button(page, "Create proxy")).toBeVisible();
    await expect(button(page, "Pull…")).toHaveCount(0);
    await button(page, "Download").click();
    await expect(page.locator(".download").first()).toBeVisible();
    await expect(page.getByRole("link", { name: /^(Original|Checksum)/ })).toHaveCount(0);
  });
});
