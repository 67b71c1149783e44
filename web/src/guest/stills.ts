// Pictures of films with a look. Loaded for the first film that has one.

import { follow, type ShowStill } from "../editing/luts/stills";
import { lutOf } from "./player/lut";

export const showStillOf =
  (link: string, video: string): ShowStill =>
  (canvas, look, signal) =>
    follow(canvas, look, lutOf(link, video), signal);
