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
  outdated: "Outdated",
  changedInputs: {
    source: "Its source has changed.",
    timecode: "The timecode or reel has changed.",
    name: "The video’s name has changed.",
    lut: "The LUT has changed.",
    grade: "The grade has changed.",
    audio: "The audio has changed.",
    fields: "A value that it shows has changed.",
    subtitles: "The subtitles have changed.",
    earlier_release: "An earlier release rendered it.",
  },
  update: "Update",
  replaces: (files: number) => `Renders ${count(files, "file")} again.`,
  outdates: (files: number) => `Makes ${count(files, "rendered file")} outdated.`,
  includesOutdated: (files: number) =>
    `The download has ${count(files, "outdated proxy", "outdated proxies")}. Create the proxies again to update them.`,
  withLut: "MP4 with LUT",
  withoutLut: "without LUT",
  renderFirst: "Render it first",
  lackLut: (videos: number) =>
    `The MP4 of ${count(videos, "video")} lacks its LUT or grade. To include them, create H.264 MP4 proxies.`,
} as const);
