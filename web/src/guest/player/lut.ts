// What the page of a guest loads for footage with a look only.

import type { FetchLut } from "../../editing/luts/cache";

export { isLook } from "../../editing/luts/selection";
export { LookLayer } from "../../editing/luts/LutLayer";
export { recall, remember } from "../../editing/luts/preferences";

/** Guests get the LUT of a video, and no other. */
export const lutOf =
  (link: string, video: string): FetchLut =>
  async () => {
    const response = await fetch(`${link}/videos/${video}/lut?points=33`);
    if (!response.ok) throw new Error(response.statusText);
    return response.text();
  };
