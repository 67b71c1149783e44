import { expect, it } from "vitest";
import { applied, levelOfCode, lightOf, toBt709 } from "./curves";
import { CURVES, type Curve } from "./selection";

const ALL = Object.keys(CURVES) as Curve[];

/** Codes in 10 bits and the reflectance that they stand for, from the makers' tables as colour-science quotes them. */
const CODES: Partial<Record<Curve, readonly (readonly [code: number, light: number])[]>> = {
  "s-log2": [
    [90, 0],
    [347, 0.18],
    [582, 0.9],
  ],
  "s-log3": [
    [95, 0],
    [420, 0.18],
    [598, 0.9],
  ],
  "s-log3-cine": [
    [95, 0],
    [420, 0.18],
    [598, 0.9],
  ],
  "v-log": [
    [128, 0],
    [433, 0.18],
    [602, 0.9],
  ],
  "canon-log": [
    [128, 0],
    [169, 0.02],
    [351, 0.18],
    [614, 0.9],
  ],
  // Canon counts percent of a white of 0.9.
  "canon-log2": [
    [95, 0],
    [407, 0.18],
    [575, 0.9],
    [797, 7.2],
  ],
  "canon-log3": [
    [128, 0],
    [351, 0.18],
  ],
  "f-log": [
    [95, 0],
    [470, 0.18],
    [705, 0.9],
  ],
  "f-log2": [
    [95, 0],
    [400, 0.18],
    [570, 0.9],
  ],
  "n-log": [
    [372, 0.18],
    [452, 0.328],
    [619, 1],
  ],
  "d-log": [
    [95, 0],
    [408, 0.18],
    [586, 0.9],
  ],
};

/** The same where the papers give the signal instead. */
const SIGNALS: Partial<Record<Curve, readonly (readonly [signal: number, light: number])[]>> = {
  logc3: [
    [0.092809, 0],
    [0.149658, 0.010591],
    [0.391007, 0.18],
  ],
  logc4: [
    [95 / 1023, 0],
    [0.278396, 0.18],
    [1, 469.8],
  ],
  "apple-log": [
    [0.150477, 0],
    [0.488272, 0.18],
    [0.681686, 0.9],
    [1, 12],
  ],
};

it("decodes what the makers publish", () => {
  const check = (curve: Curve, level: number, light: number, step: number) => {
    // The tables are rounded to whole codes.
    const [below, above] = [lightOf(curve, level - step), lightOf(curve, level + step)];
    expect(below, `${curve} at ${level}`).toBeLessThanOrEqual(light);
    expect(above, `${curve} at ${level}`).toBeGreaterThanOrEqual(light);
  };
  for (const curve of ALL) {
    const codes = CODES[curve] ?? [];
    const signals = SIGNALS[curve] ?? [];
    expect(codes.length + signals.length, curve).toBeGreaterThanOrEqual(2);
    for (const [code, light] of codes) check(curve, levelOfCode(code), light, 0.6 / 876);
    for (const [signal, light] of signals) check(curve, signal, light, 0.0005);
  }
});

it("has curves that rise, without a step between their parts", () => {
  const STEPS = 4000;
  const faults = ALL.flatMap((curve) => {
    const lights = Array.from({ length: STEPS + 1 }, (_, at) => lightOf(curve, at / STEPS));
    return lights.flatMap((here, at) => {
      const rise = at === 0 ? 1e-9 : here - (lights[at - 1] ?? 0);
      // Apple Log begins with a square root, far below black.
      const isSmooth = rise < 1e-4 + 0.01 * Math.abs(here) || here < -0.05;
      return rise > 0 && isSmooth ? [] : [`${curve} at ${at / STEPS}: ${rise}`];
    });
  });
  expect(faults).toEqual([]);
});

it("keeps grey grey in the colours of BT.709", () => {
  for (const curve of ALL)
    for (const value of applied(toBt709(curve), [0.18, 0.18, 0.18]))
      expect(value, curve).toBeCloseTo(0.18, 10);
});

it("has the matrices that are published", () => {
  const check = (curve: Curve, published: readonly (readonly number[])[], digits: number) => {
    for (const [row, values] of published.entries())
      for (const [column, value] of values.entries())
        expect(toBt709(curve)[row]?.[column], `${curve} ${row} ${column}`).toBeCloseTo(value, digits);
  };
  // DJI publishes four digits.
  const D_GAMUT = [
    [1.6746, -0.5797, -0.0949],
    [-0.0981, 1.334, -0.2359],
    [-0.041, -0.243, 1.284],
  ];
  check("d-log", D_GAMUT, 3);
  // As in `colour/src/video/tone_mapping.rs`.
  const BT2020 = [
    [1.6605, -0.5876, -0.0728],
    [-0.1246, 1.1329, -0.0083],
    [-0.0182, -0.1006, 1.1187],
  ];
  for (const curve of ["apple-log", "f-log", "f-log2", "n-log"] as const) check(curve, BT2020, 3);
});
