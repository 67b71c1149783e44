import { mkdirSync, writeFileSync } from "node:fs";
import { expectAccessible } from "../support/accessibility.mjs";
import { Client } from "../support/client.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { createLink } from "../support/guest.mjs";
import {
  button,
  chooseForSelection,
  expectText,
  menuItem,
  navigate,
  openLibrary,
  openProject,
  press,
  selectVideos,
  showVideo,
} from "../support/ui.mjs";

test.use({ seed: "team" });

const section = (page, name) => page.getByRole("region", { name, exact: true });
const project = async (api, name) => (await api.list("/projects")).find((each) => each.name === name);

test(
  "saves a project's storage settings and default preset",
  { tag: "@long" },
  async ({ page, api, videos }) => {
    await openProject(page, "Library");
    const library = section(page, "Storage and rendering");
    await library.getByLabel("Storage quota (GB)").fill("2500");
    await library.getByLabel("Copies of each original").fill("3");
    await library.getByLabel("Default proxy preset").selectOption("prores-lt");
    await library.getByLabel("Lock originals until").fill("2099-12-31");
    await button(library, "Save").click();
    await button(page.getByRole("dialog", { name: "Lock originals until 2099-12-31?" }), "Lock").click();
    await expectText(page, "MB of 2.5 TB");
    expect(await project(api, "Library")).toMatchObject({
      quota_bytes: 2.5e12,
      copies: 3,
      share: 10,
      preset: "prores-lt",
    });
    await expect(button(library, "Save")).toBeDisabled();

    await page.goto(`/videos/${videos.main.id}`);
    await button(page, "Proxies").click();
    await button(page, "Create proxy").press("Enter");
    await expect(menuItem(page, /project default/)).toBeFocused();
    await press(page, "Enter");
    await expectText(page, "Creating ProRes 422 LT proxy.");
  },
);

test("asks before a move that affects a bin, a review link and a string-out, and shows a deletion", async ({
  page,
  node,
  api,
  videos,
  errors,
}) => {
  const { id, project: source } = videos.main;
  const currentProject = poll(async () => (await api.get(`/videos/${id}`)).project);
  await api.post("/labels", { videos: [id], add_bins: [(await api.post("/bins", { name: "Selects" })).id] });
  await createLink(api, [videos.main], { title: "Cut 3" });
  await api.post("/stringouts", { name: "Assembly", items: [{ video: id }] });
  await openLibrary(page);
  const dialog = page.getByRole("dialog", { name: "Move 1 item to Coast?" });
  await page
    .locator("a.card")
    .first()
    .dragTo(page.getByRole("link", { name: "Coast", exact: true }));
  await expectText(dialog, "Selects");
  await button(dialog, "Cancel").click();
  await currentProject.toBe(source);

  await selectVideos(page, 0);
  await chooseForSelection(page, "Move to another project", "Coast");
  await expectText(dialog, "Cut 3");
  await expect(dialog.getByRole("list", { name: /will have gaps/ })).toHaveText("Assembly");
  await expectAccessible(page, "move dialog");
  await button(dialog, "Move").click();
  await expectText(page, "1 item moved to Coast.");
  await currentProject.not.toBe(source);
  await button(page, "Undo").click();
  await currentProject.toBe(source);

  await test.step("the open video shows who deleted it, and is restored", async () => {
    errors.allow(/404/);
    await showVideo(page, videos.main);
    await new Client(node.url, node.seed.sessions.ben).delete(`/videos/${id}`);
    await expect(page.getByRole("heading", { level: 1, name: /was deleted$/ })).toBeVisible();
    await expectText(page, "Ben Ito moved it to the trash");
    await button(page, "Restore").click();
    await expect(page.locator(".timeline")).toBeVisible();
  });
});

test("a restricted project needs a manager, and an administrator is warned before losing access", async ({
  page,
}) => {
  await openProject(page, "Coast");
  const [coast, dialog] = [page.getByRole("main"), page.getByRole("dialog")];
  await button(coast, "Restrict project").click();
  await expectText(dialog, "Add a manager first");
  await expect(button(dialog, "Restrict project")).toBeDisabled();
  await expectAccessible(page, "seal dialog");
  await button(dialog, "Cancel").click();

  await button(coast, "Add member").click();
  await dialog.getByLabel("User or group").selectOption({ label: "Ana Sá (ana@studio.example)" });
  await button(dialog, "Add").click();
  const leave = button(coast, "Remove Ana Sá");
  await expect(leave).toBeVisible();
  await button(coast, "Restrict project").click();
  await expectText(dialog, "Administrators who are not members");
  await expectText(dialog, "Its backups continue");
  await expect(dialog.locator(".warn")).toHaveCount(0);
  await button(dialog, "Restrict project").click();
  await expectText(coast, /^Restricted$/);
  await expectAccessible(page);

  await leave.click();
  await expectText(dialog, "You will lose access");
  await button(dialog, "Cancel").click();
  await button(coast, "Remove restriction").click();
  await button(dialog, "Remove restriction").click();
  await expect(button(coast, "Restrict project")).toBeVisible();
  await expect(leave).toBeVisible();
});

test("changes and removes a member with the keyboard", { tag: "@long" }, async ({ page, api }) => {
  const members = poll(async () => (await project(api, "Coast")).members);
  const manager = [{ name: "ben@studio.example", level: "manager" }];
  await openProject(page, "Coast");
  const coast = section(page, "Members");
  const role = coast.getByLabel("Role for Ben Ito");
  await role.press("ArrowDown");
  await members.toMatchObject(manager);
  await expect(role).toBeFocused();

  await button(coast, "Remove Ben Ito").press("Enter");
  await expectText(page, "Ben Ito removed from Coast.");
  await members.toEqual([]);
  await press(page, "Control+z");
  await members.toMatchObject(manager);
});

test("uploads into the open project, or into the chosen one", async ({ page, api, node }) => {
  const upload = async (name) => {
    await page
      .getByTestId("file-picker")
      .setInputFiles({ name, mimeType: "video/mp4", buffer: Buffer.from(name) });
    await poll(() => api.list(`/videos?q=${name}`)).toHaveLength(1);
    return (await api.list(`/videos?q=${name}`))[0].project;
  };
  const [coast, library] = [await project(api, "Coast"), await project(api, "Library")];
  await page.goto("/upload");
  await expect(page.getByLabel("Upload to project")).toHaveValue(library.id);
  await navigate(page, `/?project=${coast.id}`);
  await page.getByRole("link", { name: "Upload", exact: true }).click();
  await expect(page.getByLabel("Upload to project")).toHaveValue(coast.id);
  expect(await upload("first.mp4")).toBe(coast.id);

  await test.step("a card's empty files go to its project, and follow the folder", async () => {
    const card = `${node.folder}/A001`;
    mkdirSync(card);
    writeFileSync(`${card}/take.r3d`, "camera raw");
    for (const content of ["", "<clip/>", ""]) {
      writeFileSync(`${card}/index.xml`, content);
      await page.reload();
      await page.getByLabel("Upload to project").selectOption(coast.id);
      await page.getByTestId("folder-picker").setInputFiles(card);
      await poll(() => api.list("/cards")).toMatchObject([
        { is_single_copy: true, other_files: 2, size_bytes: 10 + content.length },
      ]);
    }
  });

  await page.getByLabel("Upload to project").selectOption(library.id);
  expect(await upload("second.mp4")).toBe(library.id);
});
