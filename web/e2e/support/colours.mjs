// Reads colours from screenshots, to check colour transforms by their pixels.

import { expect, poll } from "./fixtures.mjs";
import { makeCube } from "./media.mjs";
import { nextPaint } from "./ui.mjs";

/** A LUT that is easy to recognise. */
export const amber = ([red, green, blue]) => [0.25 + 0.75 * red, green, blue / 2];

/** Adds the `amber` LUT to the node and returns its hash. */
export async function addAmberLut(api) {
  const response = await api.request("/luts?name=Amber", { method: "POST", body: makeCube(amber) });
  return (await response.json()).blake3;
}

/** Returns the node's transform for a log curve. The web UI has its own implementation, and the two must agree. */
export async function transformOf(api, curve) {
  const cube = await (await api.request(`/luts/${curve}?points=65`)).text();
  const size = Number(/LUT_3D_SIZE (\d+)/.exec(cube)[1]);
  const table = cube
    .split("\n")
    .filter((line) => /^[\d-]/.test(line))
    .map((line) => line.split(" ").map(Number));
  // Tetrahedral interpolation.
  return (colour) => {
    const corner = colour.map((level) => Math.min(size - 2, Math.floor(level * (size - 1))));
    const fractions = colour.map((level, channel) => level * (size - 1) - corner[channel]);
    const result = [0, 0, 0];
    let previous = 1;
    for (const axis of [...[0, 1, 2].sort((a, b) => fractions[b] - fractions[a]), 3]) {
      const entry = table[corner[0] + size * (corner[1] + size * corner[2])];
      const fraction = fractions[axis] ?? 0;
      for (const channel of result.keys()) result[channel] += (previous - fraction) * entry[channel];
      corner[axis] += 1;
      previous = fraction;
    }
    return result;
  };
}

/** Samples a grid of points in an element. A point is flat if its surroundings have the same colour. */
export async function sampleColours(target) {
  await nextPaint(target.page());
  const png = await target.screenshot();
  return target.page().evaluate(async (base64) => {
    const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
    const image = await createImageBitmap(new Blob([bytes]));
    const context = new OffscreenCanvas(image.width, image.height).getContext("2d", {
      willReadFrequently: true,
    });
    context.drawImage(image, 0, 0);
    const samples = [];
    for (let row = 4; row <= 16; row += 1)
      for (let column = 1; column < 40; column += 1) {
        const [x, y] = [(column * image.width) / 40, (row * image.height) / 20].map(Math.round);
        const { data } = context.getImageData(x - 4, y - 4, 9, 9);
        const channels = [0, 1, 2].map((channel) => data.filter((_, index) => index % 4 === channel));
        samples.push({
          colour: channels.map((values) => values[40]),
          isFlat: channels.every((values) => Math.max(...values) - Math.min(...values) <= 3),
        });
      }
    return samples;
  }, png.toString("base64"));
}

export const haveSameColours = (a, b) =>
  a.every(({ colour }, index) =>
    colour.every((value, channel) => Math.abs(value - b[index].colour[channel]) <= 1),
  );

/**
 * Expects that `target` shows the `original` samples through `transform`, within `tolerance` steps of 255. The default
 * allows for the browser's table having fewer points than the node's.
 */
export async function expectTransformed(target, original, transform, tolerance = 6) {
  let pairs;
  await poll(async () => {
    pairs = (await sampleColours(target)).flatMap(({ colour, isFlat }, index) => {
      if (!isFlat || !original[index].isFlat) return [];
      const levels = original[index].colour.map((value) => value / 255);
      return [{ actual: colour, expected: transform(levels).map((level) => Math.round(255 * level)) }];
    });
    return pairs
      .filter(({ actual, expected }) =>
        actual.some((value, channel) => Math.abs(value - expected[channel]) > tolerance),
      )
      .map(({ actual, expected }) => `${actual} instead of ${expected}`);
  }, "wrong colours").toEqual([]);
  expect(pairs.length, "points that could be compared").toBeGreaterThan(20);
}

/** Replaces all posters with a chart of up to 216 colours. `side` is the size of a square in pixels. */
export async function showColourChart(page, side = 64) {
  const base64 = await page.evaluate((side) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 1280, height: 720 });
    const context = canvas.getContext("2d");
    const columns = canvas.width / side;
    for (let square = 0; square < 216; square += 1) {
      const index = (square * (side / 64) ** 2) % 216;
      const levels = [index % 6, Math.floor(index / 6) % 6, Math.floor(index / 36)];
      context.fillStyle = `rgb(${levels.map((level) => 20 + 43 * level)})`;
      context.fillRect((square % columns) * side, Math.floor(square / columns) * side, side, side);
    }
    return canvas.toDataURL().split(",")[1];
  }, side);
  const body = Buffer.from(base64, "base64");
  await page.route(/\/thumbnail/, (route) => route.fulfill({ body, contentType: "image/png" }));
}

/** Waits until the colour transform of an image has been drawn, and returns its canvas. */
export async function paintedCanvas(scope) {
  const canvas = scope.locator("canvas");
  // 300 is the default width of a canvas.
  await poll(() => canvas.evaluate(({ width }) => width > 0 && width !== 300)).toBe(true);
  const image = scope.locator("img");
  if ((await image.count()) > 0) expect(await canvas.boundingBox()).toEqual(await image.boundingBox());
  return canvas;
}
