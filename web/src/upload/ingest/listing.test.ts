import { expect, it } from "vitest";
import { listChosenFolders, listFiles, listFolder } from "./listing";

const file = (name: string) => ({ isFile: true, name, file: (done: (file: unknown) => void) => done(name) });
const folder = (name: string, ...inside: object[]) => ({
  name,
  // Like a browser: entries in several batches, then an empty one.
  createReader: () => ({ readEntries: (done: (part: unknown) => void) => done(inside.splice(0, 1)) }),
});

it("lists nested, empty and unreadable folders", async () => {
  const card = folder("card", folder("b", file("2"), file("1")), folder("a"), { name: "locked" });
  const { files, ...rest } = await listFolder(card as unknown as FileSystemDirectoryEntry);
  expect(files.map(([path]) => path)).toEqual(["b/1", "b/2"]);
  expect(rest).toMatchObject({ name: "card", emptyFolders: ["a"], unreadable: ["locked"] });
});

it("lists a chosen folder relative to itself", () => {
  expect(listChosenFolders([{ webkitRelativePath: "card/a/1" } as File])).toMatchObject([
    { name: "card", files: [["a/1", {}]] },
  ]);
});

it("keeps all files that share a name", () => {
  const listings = listFiles(["a", "b", "a"].map((name) => new File([], name)));
  expect(listings.map(({ files }) => files.map(([path]) => path))).toEqual([["a", "b"], ["a"]]);
});
