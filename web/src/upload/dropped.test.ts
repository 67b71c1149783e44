import { beforeEach, expect, test, vi } from "vitest";
import type { Listing } from "./ingest/listing";

const seen = {
  uploads: [] as string[],
  folders: [] as (string | null)[],
  lists: [] as string[],
  pages: [] as string[],
  video: null as string | null,
};
const namesOf = (files: Iterable<File>) => [...files].map(({ name }) => name);
vi.mock("./summary", () => ({
  uploadListings: (listings: Listing[]) => {
    seen.uploads.push(...listings.flatMap(({ files }) => files.map(([path]) => path)));
    seen.folders.push(...listings.map(({ name }) => name));
  },
}));
vi.mock("../editing/timeline-import/lists", () => ({
  openLists: (files: Iterable<File>, video: string | null) => {
    seen.lists.push(...namesOf(files));
    seen.video = video;
  },
}));
vi.mock("../lib/router", () => ({ navigate: (to: string) => void seen.pages.push(to) }));

const { takeEntries, takeFiles } = await import("./dropped");

const entry = (path: string) => ({
  isFile: true,
  isDirectory: false,
  name: path.split("/").at(-1) ?? "",
  fullPath: `/${path}`,
  file: (done: (file: File) => void) => done(new File(["a"], path.split("/").at(-1) ?? "")),
});
const folder = (name: string, inside: readonly string[]) => ({
  isFile: false,
  isDirectory: true,
  name,
  createReader: () => {
    const parts = [inside.map((each) => entry(`${name}/${each}`)), []];
    return { readEntries: (done: (part: unknown) => void) => done(parts.shift() ?? []) };
  },
  getFile: (path: string, _: unknown, done: (file: unknown) => void, failed: () => void) =>
    inside.includes(path) ? done(entry(`${name}/${path}`)) : failed(),
});
const dropped = (...entries: object[]) => takeEntries(entries as unknown as FileSystemEntry[]);

beforeEach(() => {
  vi.stubGlobal("location", { pathname: "/" });
  seen.video = null;
  seen.uploads = [];
  seen.folders = [];
  seen.lists = [];
  seen.pages = [];
});

test("videos are uploaded and lists are opened", async () => {
  await takeFiles([new File([], "a.mov"), new File([], "cut.edl"), new File([], "b.mov")]);
  expect(seen).toMatchObject({ uploads: ["a.mov", "b.mov"], lists: ["cut.edl"], pages: ["/import"] });
});

test("videos alone leave the page as it is", async () => {
  await takeFiles([new File([], "a.mov")]);
  expect(seen).toMatchObject({ uploads: ["a.mov"], lists: [], pages: [] });
});

test("a card keeps its lists, and a list beside it is opened", async () => {
  await dropped(folder("A001", ["A001.ale", "a.mov"]), entry("cut.edl"));
  expect(seen).toMatchObject({ uploads: ["A001.ale", "a.mov"], lists: ["cut.edl"], pages: ["/import"] });
});

test("folders of one drop that share a name are numbered", async () => {
  await dropped(folder("sh020", ["a.txt"]), folder("SH020", ["a.txt"]), folder("sh020", ["a.txt"]));
  expect(seen.folders).toEqual(["sh020", "SH020 (2)", "sh020 (3)"]);
});

test("the bundle of Final Cut Pro is a list", async () => {
  await dropped(folder("Reel 3.fcpxmld", ["Info.fcpxml"]));
  expect(seen).toMatchObject({ uploads: [], lists: ["Reel 3.fcpxmld"], pages: ["/import"] });
});

test("a list that is dropped on a video may be for it", async () => {
  vi.stubGlobal("location", { pathname: "/videos/0190/notes" });
  await takeFiles([new File([], "selects.csv")]);
  expect(seen.video).toBe("0190");
});
