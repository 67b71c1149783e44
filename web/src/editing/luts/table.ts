// Pure: the look of a log curve on a display for BT.709, as a table that is computed once and looked up for each pixel.
//
// Light up to a grey card stays as it is, and what is brighter is pressed below white. This is done to the strongest of the
// three channels, and the others follow: a lamp that gets brighter turns pale, but keeps its hue.

import type { Grade, SourceColour } from "../../api/types";
import {
  applied,
  fromBt709,
  isOnCodeValues,
  levelOf,
  levelOfCode,
  lightOf,
  toBt709,
  type Matrix,
  type Rgb,
} from "./curves.ts";
import type { Curve } from "./selection";

/** Points along each axis of the tables that are computed here, as in those of edit software. */
export const POINTS = 33;
/** Where highlights begin to be pressed. */
const KNEE = 0.2;
/** This light becomes white: six stops above a grey card. */
const WHITE = 0.18 * 2 ** 6;
/** Colours with a smaller share of grey than this are drawn towards what a display can show. */
const PURITY_KEPT = 0.85;

/** The gamma with which nodes convert a wide gamut for the renditions. */
export const GAMMA = 2.4;

/** The values that the fractions 0 and 1 stand for. */
type Interval = readonly [first: number, last: number];

const fraction = ([first, last]: Interval, value: number) => (value - first) / (last - first);

export interface Table {
  /** Along each axis. */
  points: number;
  /** The graded values at the ends of each axis. A curve's starts at black, which would be lifted between two points. */
  domain: Interval;
  /** Red, green, blue and 1 for each point; red changes first. */
  colours: Float32Array;
  /** Undoes the gamut conversion of the renditions. It is applied first. */
  gamut?: Matrix;
  /** The levels that are 0 and 1 for the grade and the table, if those work on code values. */
  encoding?: Interval;
  /** Applied before the table. */
  grade?: Grade;
}

const tables = new Map<Curve, Table>();

export function tableOf(curve: Curve): Table {
  const known = tables.get(curve);
  if (known) return known;
  const encoding: Interval = isOnCodeValues(curve) ? [levelOfCode(0), levelOfCode(1023)] : [0, 1];
  const black = levelOf(curve, 0);
  const axis = Array.from({ length: POINTS }, (_, at) =>
    lightOf(curve, black + ((encoding[1] - black) * at) / (POINTS - 1)),
  );
  const matrix = toBt709(curve);
  const colours = new Float32Array(POINTS ** 3 * 4);
  let at = 0;
  for (const blue of axis)
    for (const green of axis)
      for (const red of axis) {
        colours.set([...shown(applied(matrix, [red, green, blue])), 1], at);
        at += 4;
      }
  const table: Table = { points: POINTS, domain: [fraction(encoding, black), 1], encoding, colours };
  tables.set(curve, table);
  return table;
}

/** Adapts a table for limited-range BT.709 footage to the renditions of another source. */
export function forSource(table: Table, { full_range, primaries }: SourceColour): Table {
  return {
    ...table,
    ...(full_range && { encoding: [0, 1] }),
    ...(primaries && { gamut: fromBt709(primaries) }),
  };
}

/** What a display is sent for the light of a scene. */
export function shown(light: Rgb): Rgb {
  const strongest = Math.max(...light);
  if (strongest <= 0) return [0, 0, 0];
  const level = pressed(strongest);
  const purity = 1 - Math.min(...light) / strongest;
  const paleness = (Math.max(0, level - KNEE) / (1 - KNEE)) ** 4;
  const kept = purity === 0 ? 1 : (displayable(purity) / purity) * (1 - paleness);
  const encode = (value: number) => encoded(level * (1 - (1 - value / strongest) * kept));
  return [encode(light[0]), encode(light[1]), encode(light[2])];
}

/** Above the knee, the tone curve of Reinhard that reaches white. */
function pressed(light: number): number {
  if (light <= KNEE) return light;
  const [above, white] = [light, WHITE].map((each) => (each - KNEE) / (1 - KNEE)) as [number, number];
  return Math.min(1, KNEE + (1 - KNEE) * ((above * (1 + above / white ** 2)) / (1 + above)));
}

/** A purity above 1 would need negative light. */
function displayable(purity: number): number {
  if (purity <= PURITY_KEPT) return purity;
  const above = (purity - PURITY_KEPT) / (1 - PURITY_KEPT);
  return PURITY_KEPT + ((1 - PURITY_KEPT) * above) / (1 + above);
}

/** The transfer function of ITU-R BT.709. */
function encoded(light: number): number {
  return light < 0.018 ? 4.5 * Math.max(0, light) : 1.099 * light ** 0.45 - 0.099;
}

/**
 * The colour between the points, as the shader of `Painter` finds it: of the six tetrahedra of a cell, the one with this
 * order of channels. All of them share the diagonal, so grey depends on grey points only.
 */
export function lookedUp({ points, domain, gamut, encoding = [0, 1], colours }: Table, colour: Rgb): Rgb {
  const light = gamut && applied(gamut, [colour[0] ** GAMMA, colour[1] ** GAMMA, colour[2] ** GAMMA]);
  const recorded = light?.map((value) => Math.max(0, value) ** (1 / GAMMA)) ?? colour;
  const places = recorded.map(
    (level) => Math.max(0, Math.min(1, fraction(domain, fraction(encoding, level)))) * (points - 1),
  );
  const corner = places.map((place) => Math.min(points - 2, Math.floor(place)));
  const rests = places.map((place, channel) => place - (corner[channel] ?? 0));
  const order = [0, 1, 2].sort((one, other) => (rests[other] ?? 0) - (rests[one] ?? 0));
  const sum = [0, 0, 0];
  const add = (weight: number) => {
    const at = 4 * ((corner[0] ?? 0) + points * ((corner[1] ?? 0) + points * (corner[2] ?? 0)));
    for (const channel of sum.keys())
      sum[channel] = (sum[channel] ?? 0) + weight * (colours[at + channel] ?? 0);
  };
  let last = 1;
  for (const channel of order) {
    const rest = rests[channel] ?? 0;
    add(last - rest);
    corner[channel] = (corner[channel] ?? 0) + 1;
    last = rest;
  }
  add(last);
  return sum as unknown as Rgb;
}
