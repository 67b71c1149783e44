import { expect, it } from "vitest";
import { cardsOf, fileCount, placesOf } from "./cards";

const file = (size: number, lastModified: number) => ({ size, lastModified });

it("gives all files of a folder the same key as the CLI when the node cannot identify the card", () => {
  const places = placesOf([
    ["Untitled/MEDIAPRO.XML", file(1, 1001)],
    ["Untitled/CLIP/C0001.MP4", file(5, 1000)],
    ["Other/C0001.MP4", file(5, 2000)],
    ["alone.mov", file(7, 1)],
  ]);
  const key = "Untitled/CLIP/C0001.MP4 5 1000";
  expect(places).toEqual([
    { name: "Untitled", path: "MEDIAPRO.XML", key },
    { name: "Untitled", path: "CLIP/C0001.MP4", key },
    { name: "Other", path: "C0001.MP4", key: "Other/C0001.MP4 5 2000" },
    null,
  ]);
});

it("counts each path once, and the card's own skipped files", () => {
  expect(fileCount("A", ["a.mov", "b.mov", "a.mov", "erased.mov"], ["A/.hidden", "AB/.hidden"])).toBe(4);
});

it("treats a card as uploaded only when all its files are", () => {
  const on = (id: string) => ({ id, key: id, name: "Untitled", path: "a.mov" });
  const cards = cardsOf([
    [on("1"), "failed"],
    [on("1"), "done"],
    [on("2"), "known"],
    [on("2"), "done"],
    [null, "queued"],
  ]);
  expect(cards.map(({ id, isUploaded }) => [id, isUploaded])).toEqual([
    ["1", false],
    ["2", true],
  ]);
});
