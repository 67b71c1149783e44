import { expect, it } from "vitest";
import { menuPosition } from "./position";

it("keeps a menu inside the window", () => {
  const at = (x: number, y: number, height = 300) =>
    menuPosition({ x, y }, { width: 240, height }, { width: 360, height: 780 });
  expect(at(20, 100)).toEqual({ x: 20, y: 100 });
  expect(at(340, 700)).toEqual({ x: 112, y: 472 });
  expect(at(0, 100, 900)).toEqual({ x: 8, y: 8 });
});
