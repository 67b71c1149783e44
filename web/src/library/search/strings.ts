// Texts of the filters.

import { texts } from "../../i18n/language";
import { grouped } from "../../lib/format";

export const FILTERS = texts("FILTERS", {
  label: "Filters",
  project: "Project",
  bin: "Bin",
  tag: "Tag",
  remove: (filter: string) => `Remove filter ${filter}`,
  status: "Status",
  kind: "Kind",
  kinds: { video: "Video", audio: "Audio", still: "Still", sequence: "Image sequence", document: "Document" },
  field: "Field",
  suggestions: "Filter by",
  searchHelp:
    "Matches words in any order. Also searches descriptions, bins, cards, reels, subclips and comments.",
  card: "Uploaded from",
  folder: "Folder",
  downloadCard: "Download card",
  rate: "Frame rate",
  fps: (rate: string) => `${rate} fps`,
  site: "Site",
  camera: "Camera",
  reel: "Reel",
  shot: "Recorded on",
  range: "Dynamic range",
  hdr: "HDR",
  sdr: "SDR",
  depth: "Bit depth",
  bits: (number: number) => `${number}-bit`,
  approval: "Approval",
  waitsFor: "Awaiting approval from",
  me: "you",
  versions: "Versions",
  newest: "Latest versions",
  allVersions: "All versions",
  from: "Added on or after",
  until: "Added on or before",
  clear: "Clear filters",
  rule: "Create proxy rule…",
  dates: "Dates",
  addAll: "Add all to string-out",
  tooMany: (limit: number) =>
    `A string-out can have at most ${grouped(limit)} items. Narrow your search first.`,
} as const);
