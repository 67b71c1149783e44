// Pure: the colour of a video in words, from the code points of ITU-T H.273.

import type { Probe } from "../../api/types";

const PRIMARIES: Record<number, string> = {
  1: "BT.709",
  5: "BT.601 (PAL)",
  6: "BT.601 (NTSC)",
  9: "BT.2020",
  11: "DCI-P3",
  12: "Display P3",
};
const TRANSFERS: Record<number, string> = { 16: "PQ", 18: "HLG" };
const CURVES: Record<number, string> = {
  1: "BT.709",
  4: "Gamma 2.2",
  5: "Gamma 2.8",
  6: "BT.601",
  13: "sRGB",
  14: "BT.2020",
  15: "BT.2020",
  ...TRANSFERS,
};
const MATRICES: Record<number, string> = { 1: "BT.709", 6: "BT.601", 9: "BT.2020" };

/** The names of the primaries, the transfer function and the matrix. Rare ones keep their code point. */
export function colourNames({ primaries, transfer, matrix }: Probe["video"]["colour"]) {
  const name = (names: Record<number, string>, code: number) => names[code] ?? `H.273 #${code}`;
  return {
    primaries: name(PRIMARIES, primaries),
    transfer: name(CURVES, transfer),
    matrix: name(MATRICES, matrix),
  };
}

/** Such as `HDR (HLG), BT.2020, 10-bit, 4:2:2`. */
export function describeColour({ hdr, colour, bit_depth, chroma }: Probe["video"]): string {
  const transfer = TRANSFERS[colour.transfer];
  const parts = [
    hdr ? (transfer ? `HDR (${transfer})` : "HDR") : "SDR",
    PRIMARIES[colour.primaries],
    bit_depth > 0 && `${bit_depth}-bit`,
    chroma,
    colour.full_range && "full range",
  ];
  return parts.filter(Boolean).join(", ");
}

/** The colour space behind code points such as `9-16-9`: primaries, transfer and matrix. `null` if none is given. */
export function colourSpace(points: string): string | null {
  const [primaries = 0, transfer = 0, matrix = 0] = points.split("-").map(Number);
  // A film in standard definition often gives only its matrix.
  const name = PRIMARIES[primaries] ?? PRIMARIES[matrix];
  const known = [name, TRANSFERS[transfer]].filter(Boolean).join(", ");
  if (known) return known;
  return [primaries, transfer, matrix].every((code) => code === 0 || code === 2) ? null : points;
}
