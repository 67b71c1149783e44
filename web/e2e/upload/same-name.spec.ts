import { cpSync } from "node:fs";
import { expect, poll, test } from "../support/fixtures.mjs";
import { makeFrames } from "../support/sequence.mjs";
import { button } from "../support/ui.mjs";

test.use({ seed: "empty" });

const CASES = [
  { first: 1001, choice: "Keep both", files: { sh020: 4, "sh020 (2)": 4 } },
  { first: 1005, choice: "Keep both", files: { sh020: 4, "sh020 (2)": 4 } },
  { first: 1005, choice: "Update folder", files: { sh020: 8 } },
];

for (const { first, choice, files } of CASES)
  test(`a second sh020 from frame ${first}: ${choice}`, { tag: "@long" }, async ({ page, node, api }) => {
    const frames = await makeFrames(node.folder);
    const upload = async (episode: string, start: number, sources: string[]) => {
      const folder = `${node.folder}/${episode}/sh020`;
      for (const [index, path] of sources.entries()) cpSync(path, `${folder}/sh020.${start + index}.png`);
      await page.getByTestId("folder-picker").setInputFiles(folder);
    };
    const filesByFolder = async () => {
      const videos: { sequence: { folder: string; files: number } }[] = await api.list("/videos");
      return Object.fromEntries(videos.map(({ sequence }) => [sequence.folder, sequence.files]));
    };

    await page.goto("/upload");
    await upload("ep1", 1001, frames(1000, 1001, 1002, 1003));
    await poll(filesByFolder).toEqual({ sh020: 4 });

    await upload("ep2", first, frames(1004, 1005, 1006, 1007));
    await expect(button(page, choice)).toBeVisible();
    expect(await filesByFolder()).toEqual({ sh020: 4 });

    await button(page, choice).click();
    await poll(filesByFolder).toEqual(files);
  });
