import { expect, it } from "vitest";
import { filesOf, totalBytes } from "./parts";

const first = { id: "a", filename: "00000.MTS", size_bytes: 2000 };
const second = { id: "b", filename: "00001.MTS", size_bytes: 300 };

it("counts all files of a spanned recording", () => {
  expect(filesOf({ ...first, parts: [second] })).toEqual([first, second]);
  expect(totalBytes({ ...first, parts: [second] })).toBe(2300);
});
