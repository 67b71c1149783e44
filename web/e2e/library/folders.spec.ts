import { mkdirSync, writeFileSync } from "node:fs";
import { expectAccessible } from "../support/accessibility.mjs";
import { expect, poll, test } from "../support/fixtures.mjs";
import {
  button,
  chooseFromMenu,
  dropFiles,
  enter,
  expectText,
  expectVideoCount,
  heading,
} from "../support/ui.mjs";

test.use({ seed: "team" });

const pdf = (text) => `%PDF-1.4\n${text}`;

test("uploads into folders, and creates, moves and deletes them", async ({ page, api, node, errors }) => {
  // The open folder can be refetched just after its deletion.
  errors.allow(/404.*(parent|in_folder)=/);
  const coast = (await api.list("/projects")).find(({ name }) => name === "Coast");
  const paths = poll(async () =>
    (await api.list(`/videos?project=${coast.id}`))
      .map((item) => `${item.folder_path}/${item.filename}`)
      .sort(),
  );
  const link = (name) => page.getByRole("navigation", { name: "Sidebar" }).getByRole("link", { name });
  const dialog = page.getByRole("dialog");

  await test.step("a folder that is uploaded again adds only its new files", async () => {
    mkdirSync(`${node.folder}/Shoot`);
    await page.goto("/upload");
    await page.getByLabel("Upload to project").selectOption(coast.id);
    for (const name of ["a.pdf", "b.pdf"]) {
      writeFileSync(`${node.folder}/Shoot/${name}`, pdf(name));
      await page.getByTestId("folder-picker").setInputFiles(`${node.folder}/Shoot`);
      await expect(page.locator(".upload-row[data-phase=done]", { hasText: name })).toBeVisible();
    }
    await expectText(page, "1 new file, 1 file already in the project · Destination: Coast");
    await paths.toEqual(["Shoot/a.pdf", "Shoot/b.pdf"]);
  });

  await test.step("a drop asks for the project, unless a folder is open", async () => {
    await page.goto("/");
    await dropFiles(page, [["c.pdf", pdf("c")]]);
    await dialog.getByLabel("Upload to project").selectOption(coast.id);
    await button(dialog, "Upload").click();
    await link("Coast").click();
    await link("Shoot").click();
    await expect(heading(page, /^Shoot/)).toBeVisible();
    await dropFiles(page, [["d.pdf", pdf("d")]]);
    await paths.toEqual(["/c.pdf", "Shoot/a.pdf", "Shoot/b.pdf", "Shoot/d.pdf"]);
    await expectVideoCount(page, 3);
    await expectAccessible(page);
    await button(page.getByRole("region", { name: "Uploads" }), "Close").click();
  });

  await chooseFromMenu(page, "Folder actions: Coast", "New folder");
  await enter(page, "Notes");
  await expect(link("Notes")).toBeVisible();
  await page.locator("a.card", { hasText: "d.pdf" }).dragTo(link("Notes"));
  await expectVideoCount(page, 2);
  await chooseFromMenu(page, "Folder actions: Notes", "Rename");
  errors.allow(/409.*folders/);
  await enter(page, "Shoot");
  await expect(page.getByRole("textbox", { name: "Folder name" })).toHaveValue("Shoot");
  await enter(page, "Scripts");
  await link("Scripts").dragTo(link("Shoot"));
  await paths.toContain("Shoot/Scripts/d.pdf");

  await test.step("a file that is dropped on a folder goes there, not into the open one", async () => {
    const dataTransfer = await page.evaluateHandle((content) => {
      const data = new DataTransfer();
      data.items.add(new File([content], "e.pdf"));
      return data;
    }, pdf("e"));
    await link("Scripts").dispatchEvent("drop", { dataTransfer });
    await paths.toContain("Shoot/Scripts/e.pdf");
    await button(page.getByRole("region", { name: "Uploads" }), "Close").click();
  });

  await chooseFromMenu(page, "Folder actions: Shoot", "Delete");
  await button(dialog, "Delete").click();
  await paths.toEqual(["/c.pdf"]);
  await expect(page).toHaveURL(`/?project=${coast.id}`);
});
