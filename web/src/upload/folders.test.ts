import { expect, it } from "vitest";
import { FILES_MAX, filesOf, filesOfChosen } from "./folders";
import { clearSkipped, skippedFiles } from "./skipped";

const chosen = (paths: string[]) => {
  clearSkipped();
  return filesOfChosen(paths.map((webkitRelativePath) => ({ webkitRelativePath }) as File));
};

it("reports every skipped file except system files", async () => {
  const names = ["a.mov", ".DS_Store", "Thumbs.db", "._a.mov", ".Trashes/b.mov", ".private/c.mov"];
  expect(await chosen(names.map((name) => `card/${name}`))).toHaveLength(1);
  expect([...skippedFiles()]).toEqual([["card/.private", "hidden"]]);
});

it("reports the files beyond the limit", async () => {
  await chosen(Array.from({ length: FILES_MAX + 1 }, (_, number) => `card/${number}`));
  expect([...skippedFiles()]).toEqual([[`card/${FILES_MAX}`, "tooMany"]]);
});

const file = (name: string) => ({
  isFile: true,
  name,
  fullPath: `/card/${name}`,
  file: (done: (file: unknown) => void) => done({ name }),
});
const folder = (name: string, ...inside: { name: string }[]) => {
  // Like a browser: entries in several batches, then an empty one.
  const parts = [inside.slice(0, 1), inside.slice(1), []].filter((part, at) => part.length > 0 || at === 2);
  return {
    isFile: false,
    name,
    createReader: () => ({ readEntries: (done: (part: unknown) => void) => done(parts.shift() ?? []) }),
  };
};
it("finds files in nested folders", async () => {
  const files = await filesOf([
    folder("card", folder("b", file("2.mov"), file("1.mov")), file(".hidden"), folder("a", file("0.mov"))),
    file("z.mov"),
  ] as unknown as FileSystemEntry[]);
  expect(files.map(({ name }) => name)).toEqual(["0.mov", "1.mov", "2.mov", "z.mov"]);
});
