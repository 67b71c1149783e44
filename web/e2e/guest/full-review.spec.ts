import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { giveName } from "../support/guest.mjs";
import { button, comment, expectText, navigate, pollVideo } from "../support/ui.mjs";

test.use({ seed: "team" });

const TEXT = "too bright <b>here</b>";

async function reply(page, to, text, { isShared }) {
  await button(page, `Reply to ${to}`).click();
  await page.keyboard.type(text);
  const thread = page.getByRole("listitem").filter({ hasText: to });
  await thread.getByRole("checkbox", { name: "Visible to guests" }).setChecked(isShared);
  await button(thread, isShared ? "Send to guests" : "Send internally").click();
  await expect(comment(thread, text)).toBeVisible();
}

test("guests and the team review two versions through one link", async ({
  page: ana,
  newPage,
  node,
  api,
  videos,
  errors,
}) => {
  errors.allow(/40[14].*\/r\//);
  const { second: older, main: newer } = videos;
  await api.patch(`/videos/${older.id}`, { filename: "cut_v3.mov" });
  node.command(["projects", "member", "Library", "ben@studio.example", "reviewer"]);
  const link = await api.post("/shares", {
    title: "Spot",
    items: [{ newest_of: older.id }],
    passphrase: "open sesame",
  });
  const comments = ({ id } = older) => api.list(`/videos/${id}/markers`);
  const listed = async (query) =>
    (await api.list(`/videos?q=cut_v&${query}`)).map(({ filename }) => filename);

  const [mia, jon] = [await newPage(PHONE), await newPage(PHONE)];
  const requests = [];
  mia.on("request", (request) => requests.push(request.url()));
  for (const guest of [mia, jon]) {
    await guest.goto(link.url);
    await guest.getByLabel("Password").fill("open sesame");
    expect(await guest.content(), "the password page reveals nothing").not.toContain("cut_v3");
    await button(guest, "Open").click();
    await expectText(guest, "cut_v3.mov");
  }
  const ben = await newPage({ session: node.seed.sessions.ben });
  for (const page of [ana, ben]) await page.goto(`/videos/${older.id}`);

  await test.step("playback uses a grant that expires within ten minutes", async () => {
    await button(mia, "Play").first().click();
    await pollVideo(mia, "currentTime").toBeGreaterThan(0.4);
    const expiries = requests.flatMap((url) => /\/hls\/s\/\d+\.(\d+)\./.exec(url)?.[1] ?? []);
    expect(expiries).not.toEqual([]);
    expect(Math.max(...expiries) * 1000 - Date.now()).toBeLessThan(600_000);
  });

  const field = mia.getByRole("textbox", { name: /^Comment at/ });
  await test.step("a guest comments with a drawing", async () => {
    await field.click();
    await pollVideo(mia, "paused").toBe(true);
    await field.fill(TEXT);
    await button(mia, "Draw on frame").click();
    const { x, y } = await mia.locator("video").boundingBox();
    await mia.mouse.move(x + 60, y + 60);
    await mia.mouse.down();
    await mia.mouse.move(x + 160, y + 120, { steps: 5 });
    await mia.mouse.up();
    await button(mia, "Send").click();
    await giveName(mia, "Mia");
    await expectText(jon, TEXT);
  });
  const [first] = await comments();
  expect(first).toMatchObject({ author: "Mia", guest: true, strokes: [{}] });

  await test.step("guests see only shared replies", async () => {
    await reply(ben, TEXT, "between us", { isShared: false });
    await expectText(ana, "between us");
    await reply(ana, TEXT, "darker in the next cut", { isShared: true });
    await expectText(jon, "darker in the next cut");
    await expect(jon.getByText("between us")).toHaveCount(0);
    await expectText(ana.locator(".thread"), /^Internal$/);
    await expect(button(ana, /^Edit (too bright|between us)/), "only the author can edit").toHaveCount(0);
    for (const count of [1, 0]) {
      await button(ben, "Visible to guests: between us").click();
      await expect(jon.getByText("between us")).toHaveCount(count);
    }
  });

  await test.step("a comment that its author deletes keeps its replies", async () => {
    await field.fill("wrong logo");
    await button(mia, "Send").click();
    await reply(ben, "wrong logo", "we will replace it", { isShared: true });
    await button(mia, "Delete: wrong logo").click();
    for (const page of [ana, mia])
      for (const text of ["[deleted]", "we will replace it"]) await expectText(page, text);

    await ben.getByPlaceholder("Add a comment").fill("music is late");
    await button(ben, "Add comment").click();
    await poll(comments).toHaveLength(3);
    const { id } = (await comments()).find(({ text }) => text === "music is late");
    await api.post(`/markers/${id}/comments`, { text: "by two frames" });
    await expectText(ben, "by two frames");
    await button(ben, "Delete music is late").click();
    await button(ben, "Dismiss").last().click();
    await expectText(ben.locator(".thread", { hasText: "by two frames" }), "[deleted]");
  });

  await test.step("a manager moves whole threads to the trash", async () => {
    for (const { id } of await comments()) await api.delete(`/markers/${id}`);
    await expect(jon.getByText(TEXT)).toHaveCount(0);
    await navigate(ana, "/trash");
    await expectText(ana, "2 replies");
    await button(ana, `Restore: “${TEXT}”`).click();
    await expectText(jon, "darker in the next cut");
    await expect(ana.locator(".trash-row")).toHaveCount(2);
    await button(ana, /^Delete permanently/)
      .first()
      .click();
    await button(ana.getByRole("dialog"), "Delete permanently").click();
    await expect(ana.locator(".trash-row")).toHaveCount(1);
  });

  await test.step("a new version replaces the old one and keeps its open comments", async () => {
    await api.patch(`/videos/${newer.id}`, { filename: "cut_v4.mov" });
    await api.post(`/videos/${older.id}/versions`, { video: newer.id });
    await expectText(mia, "cut_v4.mov");
    await poll(() => comments(newer)).toMatchObject([
      { text: TEXT, in_frame: first.in_frame, carried_from: first.id },
    ]);
    await expectText(mia, TEXT);
    expect(await listed("versions=newest")).toEqual(["cut_v4.mov"]);
    expect(await listed("waits_for=Spot")).toEqual(["cut_v4.mov"]);
  });

  await test.step("a guest and a reviewer approve", async () => {
    await button(mia, "Approve").click();
    await poll(() => listed("review=approved")).toEqual(["cut_v4.mov"]);
    expect(await listed("waits_for=Spot")).toEqual([]);
    for (const page of [ana, ben]) await navigate(page, `/videos/${newer.id}`);
    await button(ben, "Approve").click();
    await expectText(ana, "Ben Ito approved");
  });

  expect(node.command(["subclips", "export", "cut_v3.mov", "--format", "resolve-markers"])).toContain(
    "too bright",
  );
  node.command(["links", "disable", "Spot"]);
  for (const guest of [mia, jon]) await expectText(guest, "This link has expired or been disabled.");
  expect((await fetch(`${link.url}/review`)).status).toBe(404);
});
