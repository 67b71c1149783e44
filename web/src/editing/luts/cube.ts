// Pure: reads a LUT as nodes write it: a `.cube` file with the same number of points on each axis, and one domain for all axes.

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
  const end = (name: string, usual: number) =>
    Number(new RegExp(`^DOMAIN_${name} (\\S+)`, "m").exec(text)?.[1] ?? usual);
  return { points, domain: [end("MIN", 0), end("MAX", 1)], colours };
}
