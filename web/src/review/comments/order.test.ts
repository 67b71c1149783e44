import { expect, test } from "vitest";
import { inOrder } from "./order";

test("comments on one frame are in creation order, whatever their IDs", () => {
  const comment = (id: string, in_frame: number, seconds: string) => ({
    id,
    in_frame,
    created_at: `2026-01-01T12:00:${seconds}Z`,
  });
  const sorted = [
    comment("d", 2, "09"),
    comment("c", 5, "01"),
    comment("a", 5, "01.5"),
    comment("b", 5, "02"),
  ];
  expect(inOrder(sorted.toReversed())).toEqual(sorted);
});
