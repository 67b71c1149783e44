import { expect, it } from "vitest";
import { neighboursOf } from "./findNeighbours";

const videos = ["a", "b", "c"].map((id) => ({ id }));
const ids = (id: string, lastIndex: number | null = null) => {
  const { previous, next, position } = neighboursOf(videos, id, lastIndex);
  return [previous?.id, next?.id, position];
};

it("goes through a list in its order", () => {
  expect(ids("a")).toEqual([undefined, "b", 1]);
  expect(ids("b")).toEqual(["a", "c", 2]);
  expect(ids("c")).toEqual(["b", undefined, 3]);
});

it("goes on from the place of a video that left the list", () => {
  expect(ids("x")).toEqual([undefined, undefined, null]);
  expect(ids("x", 1)).toEqual(["a", "b", null]);
});
