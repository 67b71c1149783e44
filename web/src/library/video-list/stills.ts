// Posters and sprites with a look. Loaded for the first video that has one.

import { follow, paint, type Part, type ShowStill } from "../../editing/luts/stills";

/** Few looks are LUTs, and this module needs many others. */
const fetchLut = (hash: string) => import("../../editing/luts/api").then((looks) => looks.fetchLut(hash));

export const showStill: ShowStill = (canvas, look, signal) => follow(canvas, look, fetchLut, signal);

export const showPart = (
  canvas: HTMLCanvasElement,
  image: HTMLImageElement,
  look: string,
  signal: AbortSignal,
  part: Part,
) => paint(canvas, image, look, fetchLut, signal, part);
