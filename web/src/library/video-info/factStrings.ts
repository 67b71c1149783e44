// Texts of the Info tab about the original file.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const FACTS = texts("FACTS", {
  title: "Original file",
  resolution: "Resolution",
  rate: "Frame rate",
  duration: "Duration",
  start: "Timecode",
  reel: "Reel",
  slate: "Scene / take",
  circled: (slate: string) => `${slate} (circled)`,
  note: "Note",
  format: "Format",
  colour: "Colour",
  primaries: "Primaries",
  transfer: "Transfer",
  matrix: "Matrix",
  range: "Range",
  fullRange: "Full",
  limitedRange: "Limited",
  assumed: "assumed",
  fromContainer: "from the container",
  fromBitstream: "from the bitstream",
  fromSei: "from an SEI message",
  bits: (bits: number) => `${bits}-bit`,
  bytes: (size: number) => count(size, "byte"),
  added: "Added",
  audio: "Audio",
  none: "None",
  size: "Size",
  files: "Files",
  firstHash: "BLAKE3 (first file)",
  dailies: "Sync, grade and frame numbers",
  storageAndJobs: "Storage and jobs",
  renditions: "Renditions",
  onDemand: "rendered when watched",
  copies: "Stored on",
  site: (site: string) => `site ${site}`,
  storage: "Original",
  noDownload:
    "Documents have no preview, and you don’t have permission to download originals in this project. Ask one of its managers.",
  storageAway: "This storage is offline. None of the available nodes can access it.",
  fileMissing: (since: string) =>
    `The original has been missing since ${since}. You can still play the video.`,
  fileReplaced: (since: string) =>
    `The original was replaced by a different file (detected ${since}). You can still play the video.`,
} as const);
