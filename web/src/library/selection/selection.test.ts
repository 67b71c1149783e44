import { expect, it } from "vitest";
import {
  allSelected,
  extended,
  restrictedTo,
  indexAfterKey,
  EMPTY_SELECTION,
  toggled,
  type Selection,
} from "./selection";

const ORDER = ["a", "b", "c", "d", "e", "f"];
const ids = (selection: Selection) => [...selection.ids].sort().join("");

it("toggles single items", () => {
  let selection = toggled(EMPTY_SELECTION, "b");
  selection = toggled(selection, "d");
  expect(ids(selection)).toBe("bd");
  expect(ids(toggled(selection, "b"))).toBe("d");
});

it("selects a range in both directions", () => {
  expect(ids(extended(toggled(EMPTY_SELECTION, "b"), ORDER, "e"))).toBe("bcde");
  expect(ids(extended(toggled(EMPTY_SELECTION, "e"), ORDER, "c"))).toBe("cde");
  expect(ids(extended(EMPTY_SELECTION, ORDER, "c"))).toBe("c");
});

it("replaces the last range from the same anchor", () => {
  let selection = extended(toggled(EMPTY_SELECTION, "b"), ORDER, "e");
  selection = extended(selection, ORDER, "c");
  expect(ids(selection)).toBe("bc");
  selection = extended(selection, ORDER, "a");
  expect(ids(selection)).toBe("ab");
});

it("keeps items outside the range", () => {
  const apart = toggled(toggled(EMPTY_SELECTION, "f"), "b");
  expect(ids(extended(extended(apart, ORDER, "d"), ORDER, "c"))).toBe("bcf");
});

it("starts a new range if the anchor is gone, and ignores unknown items", () => {
  const selection = toggled(EMPTY_SELECTION, "b");
  expect(ids(extended(selection, ["c", "d"], "d"))).toBe("bd");
  expect(extended(selection, ORDER, "x")).toBe(selection);
});

it("drops missing items, and returns the same object if none are missing", () => {
  const selection = allSelected(ORDER);
  expect(restrictedTo(selection, new Set(ORDER))).toBe(selection);
  const less = restrictedTo(selection, new Set(["b", "c"]));
  expect(ids(less)).toBe("bc");
  expect(less).toMatchObject({ anchor: null, rangeEnd: null });
});

it("moves by cell, row and page, and to the ends", () => {
  const at = (key: string, from: number) => indexAfterKey(key, from, 10, 4, 3);
  expect([at("ArrowRight", 0), at("ArrowLeft", 0), at("ArrowDown", 1), at("ArrowUp", 5)]).toEqual([
    1, 0, 5, 1,
  ]);
  expect([at("ArrowDown", 7), at("ArrowUp", 2)]).toEqual([7, 2]);
  expect([at("PageDown", 1), at("PageDown", 5), at("PageUp", 9)]).toEqual([9, 9, 1]);
  expect([at("Home", 7), at("End", 2), at("x", 2)]).toEqual([0, 9, null]);
  expect(indexAfterKey("End", 0, 0, 4, 3)).toBeNull();
});
