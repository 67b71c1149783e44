// Texts of the viewer for stills.

import { texts } from "../../i18n/language";

export const STILL = texts("STILL", {
  image: "Image",
  actualSize: "100%",
  actualSizeLabel: "Zoom to 100%",
  reduced: (width: number, height: number) => `This preview is reduced to ${width} × ${height} pixels.`,
  drawings: "Show drawings",
  lut: "Apply LUT",
  fullscreen: "Full screen",
} as const);
