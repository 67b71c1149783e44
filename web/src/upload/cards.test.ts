import { expect, it } from "vitest";
import { placesOf } from "./cards";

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
