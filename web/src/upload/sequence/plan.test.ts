import { expect, it, vi } from "vitest";
import { planUpload } from "./plan";

const stored = (number: number, blake3: string) => ({ number, size_bytes: blake3.length, blake3 });
vi.mock("../queue/duplicates", () => ({ hashOf: (file: File) => ({ hash: file.text() }) }));
vi.mock("../../api/client", () => ({
  encode: String,
  request: async (method: string, _: string, { query }: { query?: { cursor: string | null } }) => {
    if (method === "POST") return { video: "shot", is_new: false };
    return query?.cursor
      ? { items: [stored(2, "two")], next_cursor: null }
      : { items: [stored(1, "one")], next_cursor: "2" };
  },
}));

async function plan(...contents: string[]) {
  const frames = contents.map((text, at) => ({ file: new File([text], `a.${at + 1}.exr`), number: at + 1 }));
  const { packs, ...rest } = await planUpload({ folder: "", pattern: "a.#.exr", frames }, () => undefined);
  return { ...rest, names: packs.flat().map(({ name }) => name) };
}

it("sends only the frames that the sequence lacks", async () => {
  expect(await plan("one", "two", "new")).toMatchObject({
    names: ["a.3.exr"],
    storedBytes: 6,
    replaces: false,
  });
});

it("notices a changed frame of the same size", async () => {
  expect(await plan("one", "TWO")).toMatchObject({ names: ["a.2.exr"], replaces: true });
});
