// Pure: the log curves of cameras, from what the browser shows to the light of the scene in the colours of BT.709.
//
// Beside each curve stands the paper in which its maker publishes it. The constants were read in colour-science
// (github.com/colour-science/colour) and OpenColorIO, which cite these papers, and for N-Log in the paper itself.
// Light is relative: 0.18 is a grey card.

import type { Curve } from "./selection";

export type Rgb = readonly [red: number, green: number, blue: number];
export type Matrix = readonly [Rgb, Rgb, Rgb];
/** CIE xy of red, green and blue. */
type Primaries = readonly [readonly [number, number], readonly [number, number], readonly [number, number]];

interface Definition {
  /**
   * The input of the published formula: the recorded 10-bit code value divided by 1023, or the signal, in which black
   * is 0 and white is 1 in both ranges.
   */
  unit: "code" | "signal";
  toLight: (value: number) => number;
  gamut: Primaries;
}

/** ITU-R BT.709. All gamuts here have the same white, D65. */
const BT709: Primaries = [
  [0.64, 0.33],
  [0.3, 0.6],
  [0.15, 0.06],
];
const WHITE = [0.3127, 0.329] as const;

/** ITU-R BT.2020. */
const BT2020: Primaries = [
  [0.708, 0.292],
  [0.17, 0.797],
  [0.131, 0.046],
];

/** SMPTE EG 432-1. */
const P3: Primaries = [
  [0.68, 0.32],
  [0.265, 0.69],
  [0.15, 0.06],
];

/** Sony, "Technical Summary for S-Gamut3.Cine/S-Log3 and S-Gamut3/S-Log3": S-Gamut has the same primaries. */
const S_GAMUT3: Primaries = [
  [0.73, 0.28],
  [0.14, 0.855],
  [0.1, -0.05],
];
const S_GAMUT3_CINE: Primaries = [
  [0.766, 0.275],
  [0.225, 0.8],
  [0.089, -0.087],
];

/** Canon, "Input Transform Version 202007 for EOS C300 Mark II". */
const CINEMA_GAMUT: Primaries = [
  [0.74, 0.27],
  [0.17, 1.14],
  [0.08, -0.1],
];

/** Sony, same summary as the gamuts, "S-Log3 to Scene Linear Reflection". */
function sLog3(value: number): number {
  const code = value * 1023;
  return code >= 171.2102946929
    ? 10 ** ((code - 420) / 261.5) * (0.18 + 0.01) - 0.01
    : ((code - 95) * 0.01125) / (171.2102946929 - 95);
}

/** Fujifilm, "F-Log Data Sheet Ver.1.1" and "F-Log2 Data Sheet Ver.1.0": one formula with two sets of constants. */
const fLog =
  (cut: number, a: number, b: number, c: number, d: number, e: number, f: number) => (value: number) =>
    value >= cut ? (10 ** ((value - d) / c) - b) / a : (value - f) / e;

/** A curve of Canon is the same below black, mirrored. `scale` is for reflectance, of which Canon's 1 is 0.9. */
const canonLog = (black: number, slope: number, gain: number) => (value: number) => {
  const light = (10 ** (Math.abs(value - black) / slope) - 1) / gain;
  return 0.9 * (value < black ? -light : light);
};

const DEFINITIONS: Record<Curve, Definition> = {
  // Sony, "S-Log2 Technical Paper" V1.0. Its 1 is a white of 90 %.
  "s-log2": {
    unit: "code",
    toLight: (code) => {
      const value = levelOfCode(code * 1023);
      return value >= 0.030001222851889303
        ? (0.9 * 219 * (10 ** ((value - 0.616596 - 0.03) / 0.432699) - 0.037584)) / 155
        : (0.9 * (value - 0.030001222851889303)) / 3.53881278538813;
    },
    gamut: S_GAMUT3,
  },
  "s-log3": { unit: "code", toLight: sLog3, gamut: S_GAMUT3 },
  "s-log3-cine": { unit: "code", toLight: sLog3, gamut: S_GAMUT3_CINE },
  // ARRI, "ALEXA Log C Curve – Usage in VFX", scene exposure at EI 800. Grey has the same level at every index.
  logc3: {
    unit: "signal",
    toLight: (value) =>
      value > 5.367655 * 0.010591 + 0.092809
        ? (10 ** ((value - 0.385537) / 0.24719) - 0.052272) / 5.555556
        : (value - 0.092809) / 5.367655,
    gamut: [
      [0.684, 0.313],
      [0.221, 0.848],
      [0.0861, -0.102],
    ],
  },
  // ARRI, "LogC4 Logarithmic Color Space Specification". Its straight part lies below the lowest signal.
  logc4: {
    unit: "signal",
    toLight: (value) =>
      (2 ** ((14 * (value - 95 / 1023)) / ((1023 - 95) / 1023) + 6) - 64) / ((2 ** 18 - 16) / 117.45),
    gamut: [
      [0.7347, 0.2653],
      [0.1424, 0.8576],
      [0.0991, -0.0308],
    ],
  },
  // Panasonic, "VARICAM V-Log/V-Gamut".
  "v-log": {
    unit: "code",
    toLight: (value) =>
      value >= 0.181 ? 10 ** ((value - 0.598206) / 0.241514) - 0.00873 : (value - 0.125) / 5.6,
    gamut: [
      [0.73, 0.28],
      [0.165, 0.84],
      [0.1, -0.03],
    ],
  },
  // Apple, "Apple Log Profile White Paper".
  "apple-log": {
    unit: "signal",
    toLight: (value) =>
      value >= 47.28711236 * (0.01 + 0.05641088) ** 2
        ? 2 ** ((value - 0.69336945) / 0.08550479) - 0.00964052
        : Math.sqrt(Math.max(0, value) / 47.28711236) - 0.05641088,
    gamut: BT2020,
  },
  // Canon, same transform as Cinema Gamut. The first cameras that had it record no other colours than BT.709.
  "canon-log": { unit: "code", toLight: canonLog(0.12512248, 0.45310179, 10.1596), gamut: BT709 },
  // Cinema Gamut is the preset of both in the manuals of the cameras.
  "canon-log2": {
    unit: "code",
    toLight: canonLog(0.092864125, 0.24136077, 87.09937546),
    gamut: CINEMA_GAMUT,
  },
  "canon-log3": {
    unit: "code",
    toLight: (value) => {
      if (value < 0.097465473) return (-0.9 * (10 ** ((0.12783901 - value) / 0.36726845) - 1)) / 14.98325;
      if (value <= 0.15277891) return (0.9 * (value - 0.12512219)) / 1.9754798;
      return (0.9 * (10 ** ((value - 0.12240537) / 0.36726845) - 1)) / 14.98325;
    },
    gamut: CINEMA_GAMUT,
  },
  // F-Gamut is that of BT.2020.
  "f-log": {
    unit: "code",
    toLight: fLog(0.100537775223865, 0.555556, 0.009468, 0.344676, 0.790453, 8.735631, 0.092864),
    gamut: BT2020,
  },
  "f-log2": {
    unit: "code",
    toLight: fLog(0.100686685370811, 5.555556, 0.064829, 0.245281, 0.384316, 8.799461, 0.092864),
    gamut: BT2020,
  },
  // Nikon, "N-Log Specification Document" 1.0.0. N-Gamut is that of BT.2020.
  "n-log": {
    unit: "code",
    toLight: (value) => {
      const code = value * 1023;
      return code < 452 ? (code / 650) ** 3 - 0.0075 : Math.exp((code - 619) / 150);
    },
    gamut: BT2020,
  },
  // DJI, "White Paper on D-Log and D-Gamut of DJI Cinema Color System". D-Log M is another curve, which is not published.
  "d-log": {
    unit: "code",
    toLight: (value) =>
      value > 0.14 ? (10 ** (3.89616 * value - 2.27752) - 0.0108) / 0.9892 : (value - 0.0929) / 6.025,
    gamut: [
      [0.71, 0.31],
      [0.21, 0.88],
      [0.09, -0.08],
    ],
  },
};

/** The level that a browser shows for a code in 10 bits: it stretches 64 to 940 to the full range. */
export const levelOfCode = (code: number) => (code - 64) / 876;

export const isOnCodeValues = (curve: Curve) => DEFINITIONS[curve].unit === "code";

/** The scene light for one channel's level in limited-range footage. */
export function lightOf(curve: Curve, level: number): number {
  const { unit, toLight } = DEFINITIONS[curve];
  return toLight(unit === "signal" ? level : (64 + 876 * level) / 1023);
}

/** The lowest level with this light. */
export function levelOf(curve: Curve, light: number): number {
  let [low, high] = [0, 1];
  for (let step = 0; step < 40; step += 1) {
    const middle = (low + high) / 2;
    if (lightOf(curve, middle) < light) low = middle;
    else high = middle;
  }
  return high;
}

/** From the gamut in which a curve is recorded to BT.709. */
export function toBt709(curve: Curve): Matrix {
  return multiplied(inverse(toXyz(BT709)), toXyz(DEFINITIONS[curve].gamut));
}

/** Converts linear BT.709 to the ITU-T H.273 `primaries`, which are BT.2020 or P3. */
export function fromBt709(primaries: number): Matrix {
  return multiplied(inverse(toXyz(primaries === 9 ? BT2020 : P3)), toXyz(BT709));
}

export function applied([one, two, three]: Matrix, colour: Rgb): Rgb {
  const sum = (row: Rgb) => row[0] * colour[0] + row[1] * colour[1] + row[2] * colour[2];
  return [sum(one), sum(two), sum(three)];
}

/** Columns are the primaries, as strong as is needed for their sum to be white. */
function toXyz(primaries: Primaries): Matrix {
  const xyz = ([x, y]: readonly [number, number]): Rgb => [x / y, 1, (1 - x - y) / y];
  const [red, green, blue] = primaries.map(xyz) as [Rgb, Rgb, Rgb];
  const columns: Matrix = [
    [red[0], green[0], blue[0]],
    [red[1], green[1], blue[1]],
    [red[2], green[2], blue[2]],
  ];
  const strength = applied(inverse(columns), xyz(WHITE));
  return columns.map((row) => row.map((value, at) => value * (strength[at] ?? 0))) as unknown as Matrix;
}

function inverse([[a, b, c], [d, e, f], [g, h, i]]: Matrix): Matrix {
  const determinant = a * (e * i - f * h) - b * (d * i - f * g) + c * (d * h - e * g);
  const rows: Matrix = [
    [e * i - f * h, c * h - b * i, b * f - c * e],
    [f * g - d * i, a * i - c * g, c * d - a * f],
    [d * h - e * g, b * g - a * h, a * e - b * d],
  ];
  return rows.map((row) => row.map((value) => value / determinant)) as unknown as Matrix;
}

function multiplied(left: Matrix, right: Matrix): Matrix {
  const column = (at: 0 | 1 | 2) => applied(left, [right[0][at], right[1][at], right[2][at]]);
  const [red, green, blue] = [column(0), column(1), column(2)];
  return [
    [red[0], green[0], blue[0]],
    [red[1], green[1], blue[1]],
    [red[2], green[2], blue[2]],
  ];
}
