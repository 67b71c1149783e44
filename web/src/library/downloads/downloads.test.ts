import { afterEach, expect, it, vi } from "vitest";
import type { Video } from "../../api/types";
import { downloadInto, originalsOf, pathsOf } from "./downloads";

const video = (filename: string, path?: string) => ({
  filename,
  cards: path ? [{ card: "c", name: "A003", path }] : [],
});

it("keeps the folders of cards, and uses no name twice", () => {
  expect(
    pathsOf([
      video("C0001.MP4", "CLIP/C0001.MP4"),
      video("C0001.MP4"),
      video("C0001.MP4"),
      video("a: b?.mov"),
    ]),
  ).toEqual(["A003/CLIP/C0001.MP4", "C0001.MP4", "C0001-2.MP4", "a_ b_.mov"]);
});

it("does not lead out of the folder", () => {
  expect(pathsOf([video("../../x.mov"), video("..")])).toEqual(["x.mov", "video"]);
});

afterEach(() => vi.unstubAllGlobals());

it("saves each part of a spanned recording at its own path on the card", async () => {
  const audio = { ...video("0001AB00.MXF", "AUDIO/0001AB00.MXF"), id: "b", size_bytes: 2 };
  const clip = { ...video("0001AB.MXF", "VIDEO/0001AB.MXF"), id: "a", size_bytes: 9, parts: [audio] };
  vi.stubGlobal("fetch", async () => Response.json(audio));
  expect(await originalsOf([clip as unknown as Video])).toEqual([
    { url: "/api/v1/videos/a/original", path: "A003/VIDEO/0001AB.MXF", size_bytes: 9 },
    { url: "/api/v1/videos/b/original", path: "A003/AUDIO/0001AB00.MXF", size_bytes: 2 },
  ]);
});

/** Downloads `files`, by name and content, into a folder that holds `disk`. */
function download(disk: Record<string, string>, files: Record<string, string>) {
  const getFileHandle = async (name: string, { create }: { create: boolean }) => {
    if (!(name in disk) && !create) throw new DOMException(name, "NotFoundError");
    const write = (bytes: Uint8Array) => {
      disk[name] = new TextDecoder().decode(bytes);
    };
    return {
      getFile: async () => new Blob([disk[name] ?? ""]),
      createWritable: async () => new WritableStream({ write }),
    };
  };
  vi.stubGlobal("window", { showDirectoryPicker: async () => ({ getFileHandle }) });
  vi.stubGlobal("fetch", async (url: string) => new Response(files[url]));
  const list = Object.entries(files).map(([path, { length }]) => ({ url: path, path, size_bytes: length }));
  return downloadInto(list, () => undefined);
}

it("neither replaces nor keeps a different file in the folder", async () => {
  const disk = { a: "old", b: "longer", same: "same" };
  await expect(download(disk, { new: "x", a: "new", b: "b", same: "same" })).rejects.toThrow("names: a, b.");
  expect(disk).toEqual({ a: "old", b: "longer", same: "same" });
  expect(await download(disk, { new: "x", same: "same" })).toBe(2);
  expect(disk).toHaveProperty("new", "x");
});
