// What the page of a guest loads for footage with a look only.

import type { FetchLut } from "../looks/luts";

export { isLook } from "../looks/footage";
export { LookLayer } from "../looks/LookLayer";
export { recall, remember } from "../looks/memory";

/** Guests get the LUT of a video, and no other. */
export const lutOf =
  (link: string, video: string): FetchLut =>
  async () => {
    const response = await fetch(`${link}/videos/${video}/lut?points=33`);
    if (!response.ok) throw new Error(response.statusText);
    return response.text();
  };
