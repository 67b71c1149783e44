import { expect, test } from "vitest";
import { canvasHeight, finished, LAST, lineWidth, pathOf, pointAt, type Point, type Shape } from "./strokes";

const WIDE = canvasHeight({ width: 1920, height: 1080 });

test("shapes become paths", () => {
  const check = (shape: Shape, points: Point[], path: string) =>
    expect(pathOf({ shape, colour: "red", width: 300, points }, WIDE)).toBe(path);
  check("box", [[0, 0], [LAST, LAST]], `M0 0H${LAST}V${WIDE}H0Z`); // prettier-ignore
  check("pen", [[100, 0]], "M100 0h1");
  check("pen", [[100, 0], [200, 0]], "M100 0L200 0"); // prettier-ignore
  check("arrow", [[0, 0], [10_000, 0]], "M0 0L10000 0M7894 -1151L10000 0L7894 1151"); // prettier-ignore
  check("arrow", [], "");
});

test("a point of the canvas is the same point of the picture at every shape", () => {
  for (const aspect of [
    { width: 9, height: 16 },
    { width: 2048, height: 858 },
    { width: 1, height: 1 },
  ]) {
    const height = canvasHeight(aspect);
    expect(pointAt(LAST / 2, height / 2, height)).toEqual([32_768, 32_768]);
    expect(pointAt(-50, height + 50, height)).toEqual([0, LAST]);
  }
});

test("a straight line needs two points, a corner three", () => {
  const line = Array.from({ length: 100 }, (_, at) => [at * 100, at * 50]);
  expect(finished("pen", line)).toEqual([line[0], line.at(-1)]);
  expect(finished("pen", [[0, 0], [500, 0], [1000, 0], [1000, 500], [1000, 1000]])).toEqual([[0, 0], [1000, 0], [1000, 1000]]); // prettier-ignore
});

test("however long somebody scribbles, the line fits into a note", () => {
  const scribble = Array.from({ length: 4000 }, (_, at) => [
    Math.round(LAST * (0.5 + 0.5 * Math.sin(at * 1.3))),
    Math.round(LAST * (0.5 + 0.5 * Math.cos(at * 0.7))),
  ]);
  expect(finished("pen", scribble)?.length).toBeLessThanOrEqual(400);
});

test("a slip is no drawing, but a dot is", () => {
  expect(finished("arrow", [[100, 100], [110, 110]])).toBeNull(); // prettier-ignore
  expect(finished("box", [[100, 100]])).toBeNull();
  expect(finished("pen", [[100, 100]])).toEqual([[100, 100]]);
  expect(finished("pen", [])).toBeNull();
});

test("lines are as wide on a phone as on a desktop, within limits", () => {
  expect([390, 1280, 3840].map(lineWidth)).toEqual([504, 250, 250]);
});
