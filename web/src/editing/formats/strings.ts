// Texts about the formats of rendered files.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const OUTPUT = texts("OUTPUT", {
  format: "Format",
  original: "Original quality",
  modes: {
    smart: "Original codec or H.264",
    instant: "Original codec, may have extra frames",
    encode: "H.264",
  },
  advanced: "Advanced",
  needsOriginals: "You need permission to download originals to get this file.",
  loading: "Checking the formats…",
  fallback: (reason: string) => `Original quality isn’t available. ${reason}`,
  videos: (number: number) => count(number, "video"),
  source: (format: string) => `Original: ${format}`,
  file: "Rendered file",
} as const);
