// Pure: reads a LUT as nodes write it: a `.cube` file with the same number of points on each axis, for inputs from 0 to 1.

import type { Table } from "./table";

/** Throws if something is missing. */
export function parseCube(text: string): Table {
  const points = Number(/^LUT_3D_SIZE (\d+)/m.exec(text)?.[1]);
  const values = text
    .split("\n")
    .filter((line) => /^[-\d.]/.test(line))
    .flatMap((line) => line.split(" ").map(Number));
  if (!(points >= 2) || values.length !== points ** 3 * 3 || !values.every(Number.isFinite))
    throw new Error("the LUT is incomplete");
  const colours = new Float32Array(points ** 3 * 4).fill(1);
  for (const [at, value] of values.entries()) colours[Math.floor(at / 3) * 4 + (at % 3)] = value;
  return { points, black: 0, colours };
}
