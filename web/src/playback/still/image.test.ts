import { expect, it } from "vitest";
import type { Thumbnail } from "../../api/types";
import { actualSize, largeImage, posters, scrollToKeep } from "./image";

const thumbnails = (...sizes: string[]) => sizes.map((size) => ({ size }) as Thumbnail);

it("keeps the large image out of the posters", () => {
  const all = thumbnails("320w", "1280w", "4096w");
  expect(largeImage(all)).toEqual({ size: "4096w" });
  expect(posters(all)).toEqual(thumbnails("320w", "1280w"));
  expect(largeImage(posters(all))).toBeNull();
});

it("maps image pixels to screen pixels at 100%", () => {
  expect(actualSize({ width: 4000, height: 3000 }, 2)).toEqual({ width: 2000, height: 1500 });
});

it("keeps the detail under the pointer when it zooms in", () => {
  // The fitted image covers x = 100 to 900.
  const scroll = (x: number, y: number) =>
    scrollToKeep({ x, y }, { width: 1000, height: 600 }, { width: 4000, height: 3000 });
  expect(scroll(500, 300)).toEqual({ x: 1500, y: 1200 });
  expect(scroll(300, 150)).toEqual({ x: 700, y: 600 });
  expect(scroll(20, 0)).toEqual({ x: 0, y: 0 });
  expect(scroll(990, 600)).toEqual({ x: 3000, y: 2400 });
});

it("doesn't scroll an image that is smaller than the view", () => {
  const view = { width: 1000, height: 600 };
  expect(scrollToKeep({ x: 900, y: 500 }, view, { width: 200, height: 100 })).toEqual({ x: 0, y: 0 });
});
