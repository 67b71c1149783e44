import { expect, it } from "vitest";
import { applied, isOnCodeValues, levelOf, levelOfCode, lightOf, toBt709, type Rgb } from "./curves";
import { CURVES, type Curve } from "./selection";
import { forSource, lookedUp, POINTS, shown, tableOf } from "./table";

const ALL = Object.keys(CURVES) as Curve[];
/** One step of a display with 8 bits. */
const STEP = 1 / 255;
const LEVELS = Array.from({ length: 256 }, (_, at) => at / 255);
const EXPOSURES = Array.from({ length: 120 }, (_, at) => 2 ** (at / 10 - 7));
const LIGHTS: readonly Rgb[] = [
  [1, 0.1, 0.05],
  [0.9, 0.6, 0.45],
  [0.1, 0.8, 0.2],
  [0.02, 0.1, 1],
  [0.1, -0.2, 1],
  [1, 0.9, -0.05],
];

const grey = (value: number): Rgb => [value, value, value];

it("keeps black black, and shows a grey card as a camera for BT.709 would", () => {
  for (const curve of ALL) {
    const at = (light: number) => lookedUp(tableOf(curve), grey(levelOf(curve, light)))[1];
    expect(at(0), curve).toBeLessThan(0.1 * STEP);
    expect(Math.abs(at(0.18) - 0.409), curve).toBeLessThan(STEP);
    expect(at(0.9), curve).toBeGreaterThan(0.7);
    expect(at(0.9), curve).toBeLessThan(0.85);
  }
});

it("shows the same code values alike in both ranges", () => {
  for (const curve of ALL) {
    const full = forSource(tableOf(curve), { full_range: true, primaries: null });
    for (const code of [95, 200, 420, 598, 800, 940]) {
      // ARRI and Apple define their curves on the signal instead.
      const level = isOnCodeValues(curve) ? code / 1023 : levelOfCode(code);
      const [expected] = shown(grey(lightOf(curve, levelOfCode(code))));
      expect(Math.abs(lookedUp(full, grey(level))[1] - expected), `${curve} ${code}`).toBeLessThan(2 * STEP);
    }
  }
});

it("undoes the gamut conversion of the renditions", () => {
  const recorded: Rgb = [0.55, 0.42, 0.35];
  const light = applied(toBt709("apple-log"), recorded.map((level) => level ** 2.4) as unknown as Rgb);
  const rendition = light.map((value) => value ** (1 / 2.4)) as unknown as Rgb;

  const table = tableOf("apple-log");
  const found = lookedUp(forSource(table, { full_range: false, primaries: 9 }), rendition);
  for (const [at, value] of lookedUp(table, recorded).entries()) expect(found[at]).toBeCloseTo(value, 5);
});

it("keeps grey neutral, and brighter grey brighter", () => {
  for (const curve of ALL) {
    const ramp = LEVELS.map((level) => lookedUp(tableOf(curve), grey(level)));
    const tinted = ramp.filter((colour) => Math.max(...colour) - Math.min(...colour) > 1e-5);
    const falls = ramp.filter(([red], at) => at > 0 && red < (ramp[at - 1]?.[0] ?? 0));
    expect([tinted, falls], curve).toEqual([[], []]);
  }
});

it("makes no channel darker when there is more light", () => {
  for (const light of LIGHTS) {
    const ramp = EXPOSURES.map((exposure) => shown(light.map((each) => each * exposure) as unknown as Rgb));
    for (const [at, colour] of ramp.entries())
      for (const [channel, value] of colour.entries())
        expect(value).toBeGreaterThanOrEqual((ramp[at - 1]?.[channel] ?? 0) - 1e-12);
    for (const value of ramp.at(-1) ?? []) expect(value).toBeCloseTo(1, 6);
  }
});

it("keeps the hue of a colour, also where it clips", () => {
  /** How far the middle channel is from the weakest to the strongest. */
  const hue = (light: readonly number[]) => {
    const [weak = 0, middle = 0, strong = 0] = light.toSorted((a, b) => a - b);
    return (middle - weak) / (strong - weak);
  };
  const decoded = (value: number) => (value < 0.081 ? value / 4.5 : ((value + 0.099) / 1.099) ** (1 / 0.45));
  for (const light of LIGHTS)
    for (const exposure of EXPOSURES) {
      const colour = shown(light.map((each) => each * exposure) as unknown as Rgb).map(decoded);
      // White has no hue.
      if (Math.max(...colour) - Math.min(...colour) < 0.01) continue;
      expect(Math.abs(hue(colour) - hue(light)), `${light} × ${exposure}`).toBeLessThan(0.01);
    }
});

it("stays within a display, and is exact at its points", () => {
  for (const curve of ALL) {
    const table = tableOf(curve);
    expect(table.colours.length).toBe(POINTS ** 3 * 4);
    expect(table.colours.every((value) => value >= 0 && value <= 1)).toBe(true);
    const [red, green, blue] = [20, 11, 7];
    const at = 4 * (red + POINTS * (green + POINTS * blue));
    const [black, last] = [levelOf(curve, 0), table.encoding?.[1] ?? 1];
    const level = (point: number) => black + ((last - black) * point) / (POINTS - 1);
    const colour = lookedUp(table, [level(red), level(green), level(blue)]);
    for (const [channel, value] of colour.entries())
      expect(value).toBeCloseTo(table.colours[at + channel] ?? 0, 6);
  }
});

it("is near enough to the exact picture between its points", () => {
  for (const curve of ALL)
    for (const level of LEVELS) {
      const [exact] = shown(grey(lightOf(curve, level)));
      const [found] = lookedUp(tableOf(curve), grey(level));
      expect(Math.abs(found - exact), `${curve} at ${level}`).toBeLessThan(STEP);
    }
});

/** `media/src/looks/table.rs` has the same numbers in its test. */
const IN_EDIT_PROXIES: Record<Curve, Rgb> = {
  "s-log2": [0.7853, 0.4458, 0.3107],
  "s-log3": [0.7569, 0.3606, 0.2453],
  "s-log3-cine": [0.7378, 0.3691, 0.2188],
  logc3: [0.8043, 0.4466, 0.3064],
  logc4: [0.968, 0.8405, 0.8327],
  "v-log": [0.7431, 0.3387, 0.2262],
  "apple-log": [0.6175, 0.2549, 0.1445],
  "canon-log": [0.6871, 0.4831, 0.324],
  "canon-log2": [0.7937, 0.4105, 0.2842],
  "canon-log3": [0.7941, 0.4673, 0.2989],
  "f-log": [0.6081, 0.3007, 0.1762],
  "f-log2": [0.7826, 0.3876, 0.2838],
  "n-log": [0.7461, 0.4119, 0.2657],
  "d-log": [0.7605, 0.4141, 0.2431],
};

it("has the colours of edit proxies that are made with the look", () => {
  for (const curve of ALL) {
    const light = [0.55, 0.42, 0.3].map((level) => lightOf(curve, level)) as unknown as Rgb;
    const colour = shown(applied(toBt709(curve), light));
    for (const [channel, value] of colour.entries())
      expect(value, curve).toBeCloseTo(IN_EDIT_PROXIES[curve][channel] ?? 0, 4);
  }
});
