import { expectAccessible } from "../support/accessibility.mjs";
import { expect, PHONE, poll, test } from "../support/fixtures.mjs";
import { createLink, giveName, openLink } from "../support/guest.mjs";
import { button, enter, expectText, press } from "../support/ui.mjs";

const field = (page) => page.getByRole("textbox", { name: /^Comment at/ });
const thread = (page, text) => page.locator(".note", { hasText: text });
const commentsOn = (api, { id }) => api.list(`/videos/${id}/markers`);
const expectPosition = (page, timecode) =>
  expect(page.getByRole("slider", { name: "Position" })).toHaveAttribute("aria-valuetext", timecode);

async function seek(page, frame) {
  const { x, y, width } = await page.locator(".line").boundingBox();
  await page.mouse.click(x + (width * frame) / 199, y + 2);
}

async function send(page, text) {
  await field(page).fill(text);
  await button(page, "Send").click();
}

test("a guest at a desktop uses the player's shortcuts", { tag: "@long" }, async ({ page, api, videos }) => {
  const strokes = [
    {
      shape: "box",
      points: [
        [9000, 9000],
        [30_000, 30_000],
      ],
    },
  ];
  await api.post(`/videos/${videos.main.id}/markers`, {
    in_frame: 90,
    text: "Here",
    author: "Mia",
    shared: true,
    strokes,
  });
  await openLink(page, (await createLink(api, [videos.main])).url);
  await press(page, "Home", ...Array(10).fill("ArrowRight"));
  await expectPosition(page, "01:00:00:10");
  await press(page, "i", "Shift+ArrowRight", "o", "m");
  await enter(page, "Too long");
  await giveName(page, "Ann");
  await poll(() => commentsOn(api, videos.main)).toMatchObject([{ in_frame: 10, out_frame: 36 }, {}]);

  await press(page, "Home", "]");
  await expectPosition(page, "01:00:00:10");
  await press(page, "]");
  await expect(page.getByRole("img", { name: "Drawing by Mia" })).toBeVisible();

  await button(page, "Reply to Mia").click();
  await enter(page, "Agreed");
  await expect(page.locator(".reply .text")).toHaveText("Agreed");

  // Text that arrives together with the focus is pinned to the frame that was playing.
  await seek(page, 100);
  await expectPosition(page, "01:00:04:00");
  await button(page, "Play").first().click();
  await page.waitForFunction(() => (document.querySelector("video")?.currentTime ?? 0) > 4.5);
  await field(page).fill("Pasted");
  await expect(field(page)).not.toHaveAccessibleName("Comment at 01:00:04:00");
});

test.describe("on a phone", () => {
  test.use(PHONE);

  test("a guest comments and draws on a frame", { tag: "@long" }, async ({ page, api, videos }) => {
    const { url } = await createLink(api, [videos.main]);
    await openLink(page, url);
    await seek(page, 100);
    await expectPosition(page, "01:00:04:00");
    await page.getByRole("textbox", { name: "Comment at 01:00:04:00" }).fill("The left side is too bright");

    // The draft stays on the frame where it was started.
    await seek(page, 150);
    await expect(button(page, "Move comment to 01:00:06:00")).toBeVisible();
    await button(page, "Draw on frame").click();
    await expectPosition(page, "01:00:04:00");

    const draw = async (tool, from, to) => {
      await button(page, tool).click();
      const { x, y, width, height } = await page.locator(".picture").boundingBox();
      await page.mouse.move(x + width * from[0], y + height * from[1]);
      await page.mouse.down();
      await page.mouse.move(x + width * to[0], y + height * to[1], { steps: 4 });
      await page.mouse.up();
    };
    await draw("Box", [0.1, 0.2], [0.4, 0.6]);
    await draw("Arrow", [0.9, 0.9], [0.5, 0.5]);
    await button(page, "Undo last stroke").click();

    await page.reload();
    await expect(field(page)).toHaveValue("The left side is too bright");
    await button(page, "Send").click();
    await giveName(page, "Ann");
    await poll(() => commentsOn(api, videos.main)).toMatchObject([
      { in_frame: 100, author: "Ann", strokes: [{ shape: "box" }] },
    ]);
    const [{ strokes }] = await commentsOn(api, videos.main);
    const near = (...shares) => shares.map((share) => expect.closeTo(share, 1.4));
    expect(strokes[0].points.flat().map((value) => value / 65_535)).toEqual(near(0.1, 0.2, 0.4, 0.6));

    await test.step("the drawing is shown on its frame, also in landscape", async () => {
      const drawing = page.getByRole("img", { name: "Your drawing" });
      await openLink(page, url);
      await expect(drawing).toHaveCount(0);
      await button(page, "Go to 01:00:04:00").click();
      await expect(drawing).toBeVisible();
      await page.setViewportSize({ width: 844, height: 390 });
      const corner = () => {
        const video = document.querySelector("video").getBoundingClientRect();
        const box = document.querySelector(".drawings path:last-child").getBoundingClientRect();
        const width = Math.min(video.width, (video.height * 16) / 9);
        const height = (width * 9) / 16;
        return [
          (box.left - video.left - (video.width - width) / 2) / width,
          (box.top - video.top - (video.height - height) / 2) / height,
        ];
      };
      await poll(() => page.evaluate(corner)).toEqual(near(0.1, 0.2));
    });
  });

  test("guests see each other's comments and follow a presenter", async ({
    page: ann,
    newPage,
    api,
    videos,
  }) => {
    const { url } = await createLink(api, [videos.main]);
    const ben = await newPage(PHONE);
    await openLink(ann, url);
    await openLink(ben, url);
    await send(ben, "Lovely");
    await giveName(ben, "Ben");
    await button(thread(ann, "Lovely"), "Reply to Ben").click();
    await expect(button(ann, "Delete: Lovely")).toHaveCount(0);
    await ann.getByRole("textbox", { name: "Reply to Ben" }).fill("I agree");
    await button(thread(ann, "Lovely"), "Send").click();
    await giveName(ann, "Ann");
    await expectText(ben, "I agree");

    await button(ann, "Present").click();
    await seek(ann, 120);
    await expectText(ben, "Ann is presenting.");
    await button(ben, "Follow").click();
    await expectPosition(ben, "01:00:04:20");
    await seek(ann, 175);
    await expectPosition(ben, "01:00:07:00");
    await button(ann, "Next frame").click();
    await expectPosition(ben, "01:00:07:01");

    const latecomer = await newPage(PHONE);
    await openLink(latecomer, url);
    await button(latecomer, "Follow").click();
    await expectPosition(latecomer, "01:00:07:01");

    await button(ann, "Play").first().click();
    await expectPosition(ben, "01:00:07:24");
    await button(ann, "Stop").click();
    await expect(button(ben, "Present")).toBeVisible();

    await test.step("a new comment is scrolled into view", async () => {
      for (const text of ["First", "Second", "Third", "Fourth"]) await send(ben, text);
      await expect(thread(ben, "Fourth")).toBeInViewport({ ratio: 0.9 });
    });

    await test.step("the comment bar doesn't cover a reply's Send button", async () => {
      await ben.setViewportSize({ width: 390, height: 664 });
      await button(thread(ben, "Lovely"), "Reply to Ben").click();
      const submit = button(thread(ben, "Lovely"), "Send");
      await expect(submit).toBeInViewport({ ratio: 1 });
      const { y, height } = await submit.boundingBox();
      expect(y + height).toBeLessThanOrEqual((await ben.locator(".composer").boundingBox()).y);
      await button(ben, "Cancel").click();
    });
  });

  test(
    "a guest approves, undoes it and changes the decision",
    { tag: "@long" },
    async ({ page, api, videos }) => {
      const approvals = poll(async () => (await api.get(`/videos/${videos.main.id}`)).verdicts);
      await openLink(page, (await createLink(api, [videos.main])).url);
      await button(page, "Approve").click();
      await giveName(page, "Ann");
      await expectText(page, "You approved this video.");
      await expect(button(page, "Approved")).toHaveAttribute("aria-pressed", "true");
      await approvals.toMatchObject([{ name: "Ann", decision: "approved" }]);
      await button(page, "Undo").click();
      await expect(button(page, "Approve")).toHaveAttribute("aria-pressed", "false");
      await approvals.toEqual([]);
      for (const [name, decision] of [
        ["Request changes", "needs_changes"],
        ["Approve", "approved"],
      ]) {
        await button(page, name).click();
        await approvals.toMatchObject([{ decision }]);
      }
    },
  );

  test("comments written offline are sent later, exactly once", async ({
    page,
    context,
    api,
    videos,
    errors,
  }) => {
    errors.allow(/ERR_INTERNET_DISCONNECTED|ERR_FAILED/);
    const texts = poll(async () => (await commentsOn(api, videos.main)).map(({ text }) => text).sort());
    await openLink(page, (await createLink(api, [videos.main])).url);
    await context.setOffline(true);
    await send(page, "From the tunnel");
    await giveName(page, "Ann");
    await expectText(page, "You’re offline.");
    await expect(page.getByRole("img", { name: "Will send when you are back online" })).toBeVisible();
    await context.setOffline(false);
    await texts.toEqual(["From the tunnel"]);

    // The node gets the request but the response is lost, so the UI sends it again.
    const dropResponse = async (route) => {
      await route.fetch();
      await route.abort();
    };
    await page.route("**/notes", dropResponse, { times: 1 });
    const retry = page.waitForResponse("**/notes");
    await send(page, "Only once");
    await retry;
    await expect(page.locator(".unsent")).toHaveCount(0);
    await expect(thread(page, "Only once")).toHaveCount(1);
    await texts.toEqual(["From the tunnel", "Only once"]);
  });

  test(
    "marks comments that are new since the last visit",
    { tag: "@long" },
    async ({ page, api, videos }) => {
      await api.post(`/videos/${videos.main.id}/markers`, {
        in_frame: 9,
        text: "Regraded",
        author: "Mia",
        shared: true,
      });
      await openLink(page, (await createLink(api, [videos.main])).url);
      await expect(thread(page, "Regraded")).toBeVisible();
      await expect(page.locator(".note .new")).toHaveCount(0);
      await page.addInitScript(() => {
        const key = Object.keys(localStorage).find((name) => name.endsWith(":visit"));
        const visit = JSON.parse(localStorage.getItem(key));
        localStorage.setItem(key, JSON.stringify({ ...visit, films: [], atMs: Date.now() - 86_400_000 }));
      });
      await page.reload();
      await expect(page.locator(".note .new")).toBeVisible();
      await expectText(page, "New since your last visit");
      await expectAccessible(page);
    },
  );
});
