import { expect, it } from "vitest";
import { parseCube } from "./cube";
import { lookedUp } from "./table";

/** Swaps red and blue. */
const SWAPPED = `TITLE "Swapped"
LUT_3D_SIZE 3
${[0, 0.5, 1].flatMap((blue) => [0, 0.5, 1].flatMap((green) => [0, 0.5, 1].map((red) => `${blue} ${green} ${red}`))).join("\n")}
`;

it("looks colours up in a LUT of any size", () => {
  const table = parseCube(SWAPPED);
  expect(table.points).toBe(3);
  const [red, green, blue] = lookedUp(table, [0.1, 0.4, 0.8]);
  expect(red).toBeCloseTo(0.8, 6);
  expect(green).toBeCloseTo(0.4, 6);
  expect(blue).toBeCloseTo(0.1, 6);
});

it("honours a domain beyond black and white", () => {
  const table = parseCube(
    SWAPPED.replace("SIZE 3\n", "SIZE 3\nDOMAIN_MIN -0.1 -0.1 -0.1\nDOMAIN_MAX 1.1 1.1 1.1\n"),
  );
  for (const level of [-0.05, 0, 1, 1.05])
    expect(lookedUp(table, [0, level, 0])[1]).toBeCloseTo((level + 0.1) / 1.2, 6);
});

it("refuses what is no whole LUT", () => {
  const check = (text: string) => expect(() => parseCube(text)).toThrow();
  check("");
  check("<!doctype html>");
  check(SWAPPED.slice(0, -8));
  check(SWAPPED.replace("LUT_3D_SIZE 3", "LUT_3D_SIZE 4"));
  check(SWAPPED.replace("0.5 0 0\n", "0.5 0\n"));
});
