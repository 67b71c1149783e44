import { afterEach, expect, it, vi } from "vitest";
import { downloadInto } from "./downloads";

afterEach(() => vi.unstubAllGlobals());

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

it("does not lead out of the folder", async () => {
  const disk = {};
  await download(disk, { "../../x.mov": "x", "..": "y" });
  expect(disk).toEqual({ "x.mov": "x", video: "y" });
});
