import { Client } from "../support/client.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink } from "../support/guest.mjs";
import { makeVideo } from "../support/media.mjs";
import { choosePassword } from "../support/page.mjs";
import { PASSWORD } from "../support/seeds.mjs";
import {
  button,
  chooseForSelection,
  expectText,
  heading,
  navigate,
  nextPaint,
  openLibrary,
  openProject,
  pollVideo,
  selectVideos,
  showVideo,
} from "../support/ui.mjs";

const card = (page, name) => page.locator("a.card", { hasText: name });

test("the first administrator invites an editor, who works in one project until disabled", async ({
  page: ana,
  newPage,
  node,
  videos,
}) => {
  const clip = (name) => makeVideo(`${node.folder}/${name}`, { seconds: 1 });

  const firstInvitation = node.command(["users", "add", "ana@studio.example", "--admin"]);
  await ana.goto("/");
  await expect(ana).toHaveURL(/\/sign-in$/);
  await choosePassword(ana, firstInvitation, PASSWORD);
  await test.step("a private video plays", async () => {
    await showVideo(ana, videos.main);
    await ana.$eval("video", (video) => video.play());
    await pollVideo(ana, "currentTime").toBeGreaterThan(0.2);
  });

  const dialog = ana.getByRole("dialog");
  await navigate(ana, "/projects");
  await button(ana, "New project").click();
  await dialog.getByLabel("Name").fill("Coast");
  await button(dialog, "Create project").click();
  await expect(heading(ana, "Coast")).toBeVisible();
  await ana.getByRole("link", { name: "Users" }).click();
  await button(ana, "Invite user").click();
  await dialog.getByLabel("Email or username").fill("ben@studio.example");
  await dialog.getByLabel("Full name").fill("Ben Ito");
  await dialog.getByLabel("Project", { exact: true }).selectOption("Coast");
  await dialog.getByRole("radio", { name: /^Editor/ }).check();
  await button(dialog, "Invite").click();
  await expectText(dialog, "Ben Ito was added to Coast with the role Editor.");
  const invitation = await dialog.locator("pre").textContent();

  const ben = await newPage();
  await choosePassword(ben, invitation.trim(), PASSWORD);
  await navigate(ben, "/upload");
  await ben.getByTestId("file-picker").setInputFiles(await clip("coast.mov"));
  // Loading another URL would interrupt the upload.
  await ben.getByRole("link", { name: "Library" }).first().click();
  await expect(ben.locator("a.card")).toHaveText([/coast\.mov/]);

  await test.step("an API token is limited to its project", async () => {
    const token = node.command(["token", "create", "--api", "--name", "edit bay", "--project", "Coast"]);
    node.command(["upload", await clip("bay.mov")], token);
    await expect(card(ben, "bay.mov")).toBeVisible();
    expect(() => node.command(["show", videos.main.filename], token)).toThrow();
  });

  await test.step("a video that is moved into the project appears without a reload", async () => {
    await openLibrary(ana, "?q=A003_C012");
    await selectVideos(ana, 0);
    await chooseForSelection(ana, "Move to another project", "Coast");
    await expectText(ana, "1 item moved to Coast.");
    await expect(card(ben, videos.main.filename)).toBeVisible();
  });

  await test.step("restoring from the trash is recorded in the audit log", async () => {
    const { value: session } = (await ben.context().cookies()).find(({ name }) => name === "reelmesh_token");
    await new Client(node.url, session).delete(`/videos/${videos.main.id}`);
    await navigate(ben, "/trash");
    await expectText(ben, "by Ben Ito");
    await button(ben, `Restore: ${videos.main.filename}`).click();
    await expectText(ben, "The trash is empty");
    await navigate(ana, "/history");
    await expectText(ana, `Ben Ito restored ${videos.main.filename} from the trash`);
  });

  await ben.goto("about:blank");
  node.command(["users", "disable", "ben@studio.example"]);
  await ben.goto("/");
  await expect(ben).toHaveURL(/\/sign-in$/);
});

test.describe("with users", () => {
  test.use({ seed: "team" });

  test("moving a version moves its stack and lock, and undo restores its bin and link", async ({
    page,
    api,
    videos,
  }) => {
    const { main: newer, second: older } = videos;
    const { project } = newer;
    await api.post(`/videos/${older.id}/versions`, { video: newer.id });
    const bin = await api.post("/bins", { name: "Selects", project });
    await api.post("/labels", { videos: [newer.id], add_bins: [bin.id] });
    await createLink(api, [newer], { title: "Masters" });
    await api.patch(`/projects/${project}`, {
      locked_until: new Date(Date.now() + 86_400_000).toISOString(),
    });

    await openLibrary(page);
    await selectVideos(page, 0);
    await chooseForSelection(page, "Move to another project", "Coast");
    const dialog = page.getByRole("dialog");
    for (const text of ["Move 2 items to Coast?", "Selects", "Masters", "Locked originals stay locked"])
      await expectText(dialog, text);
    await button(dialog, "Move").click();
    await expectText(page, "2 items moved to Coast.");
    expect((await api.get(`/videos/${older.id}`)).project).not.toBe(project);

    await button(page, "Undo").click();
    await poll(() => api.get(`/videos/${newer.id}`)).toMatchObject({ project, versions: 2, bins: [bin.id] });
    expect(await api.list("/shares")).toMatchObject([{ videos: 1 }]);
  });

  test("a sealed project is hidden from administrators until its manager unseals it", async ({
    page: ana,
    newPage,
    node,
  }) => {
    node.command(["projects", "member", "Coast", "ben@studio.example", "manager"]);
    await openProject(ana, "Coast");
    const [coast, dialog] = [heading(ana, "Coast"), ana.getByRole("dialog")];
    await button(ana, "Restrict project").click();
    await expectText(dialog, "You will lose access");
    await expect(dialog.getByText("no manager")).toHaveCount(0);
    await button(dialog, "Restrict project").click();
    await expectText(ana, "Coast is now restricted.");
    await expect(coast).toHaveCount(0);

    const ben = await newPage({ session: node.seed.sessions.ben });
    await openProject(ben, "Coast");
    await expectText(ben, /^Restricted$/);
    await button(ben, "Remove restriction").click();
    await button(ben.getByRole("dialog"), "Remove restriction").click();
    await expectText(ben, "Coast is no longer restricted.");
    await ana.reload();
    await expect(coast).toBeVisible();
  });

  // A forbidden request is logged as a console error, which fails the test. Each page is loaded by its URL.
  for (const role of ["viewer", "reviewer", "editor", "manager"])
    test(
      `no page makes a forbidden request for the role "${role}"`,
      { tag: role === "viewer" ? [] : "@long" },
      async ({ newPage, node, videos }) => {
        node.command(["projects", "member", "Library", "kim@studio.example", role]);
        const page = await newPage({ session: node.seed.sessions.kim });
        const pending = new Set();
        page.on("request", (request) => request.resourceType() === "fetch" && pending.add(request));
        for (const event of ["requestfinished", "requestfailed"])
          page.on(event, (request) => pending.delete(request));
        const paths = ["", "upload", "jobs", "nodes", "people", "projects", "trash", "history", "account"];
        for (const path of [...paths, "links", "rules", `videos/${videos.main.id}`]) {
          await page.goto(`/${path}`);
          await expect(page.getByRole("heading", { level: 1 })).toBeAttached();
          // A response may cause further requests after the next render.
          await poll(async () => {
            const wasIdle = pending.size === 0;
            await nextPaint(page);
            return wasIdle && pending.size === 0;
          }).toBe(true);
          const canUpload = role === "editor" || role === "manager";
          await expect(page.getByRole("banner").getByRole("link", { name: "Upload" })).toHaveCount(
            Number(canUpload),
          );
          if (path === "people") await expectText(page, "You don’t have permission to open this page");
        }
      },
    );
});
