import { expect, it } from "vitest";
import { firstGap, nextParam, placed, shifted, type Infinite, type PageParam } from "./pagination";

/** A list of 100 items; each page is given by its parameter and its ids. */
function list(...pages: [PageParam, string][]): Infinite<{ id: string }> {
  return {
    pages: pages.map(([, ids]) => ({
      items: [...ids].map((id) => ({ id })),
      next_cursor: `after ${ids.at(-1)}`,
      total: 100,
    })),
    pageParams: pages.map(([param]) => param),
  };
}
const shown = (data: Infinite<{ id: string }>, hidden = "") =>
  Object.entries(placed(data, new Set(hidden)).items)
    .map(([index, { id }]) => index + id)
    .join(" ");

it("places pages from anywhere in the list", () => {
  expect(shown(list([null, "ab"], ["after b", "cd"]))).toBe("0a 1b 2c 3d");
  expect(shown(list([null, "ab"], [50, "xy"], ["after b", "cd"]))).toBe("0a 1b 2c 3d 50x 51y");
});

it("closes the gaps of hidden items", () => {
  expect(shown(list([null, "abc"]), "b")).toBe("0a 1c");
  expect(shown(list([null, "abc"], [50, "xyz"]), "by")).toBe("0a 1c 49x 50z");
  expect(placed(list([null, "abc"]), new Set("bx")).total).toBe(99);
});

it("shows an item once, although pages overlap", () => {
  expect(shown(list([null, "abc"], [2, "bcde"]))).toBe("0a 1b 2c 4d 5e");
});

it("continues at the start, wherever else a page was loaded", () => {
  const data = list([null, "ab"], [50, "xy"]);
  const next = (planned: PageParam | undefined, jump: number | null) =>
    nextParam(data.pages, data.pageParams, planned, jump);
  expect(next(undefined, null)).toBe("after b");
  expect(next(undefined, 70)).toBe(70);
  // All pages are loaded again: each is where it was.
  expect(next(70, null)).toBe(70);
  expect(next("after old b", null)).toBe("after b");
});

it("moves the pages behind an item that was added or removed", () => {
  const params = [null, "after b", 50, 70];
  expect(shifted(params, null, 1)).toEqual([null, "after b", 51, 71]);
  expect(shifted(params, 50, -1)).toEqual([null, "after b", 50, 69]);
});

it("finds the first gap", () => {
  const { items } = placed(list([null, "ab"], [5, "xy"]), new Set());
  expect([firstGap(items, 0, 7), firstGap(items, 5, 7), firstGap(items, 6, 9)]).toEqual([2, null, 7]);
});
