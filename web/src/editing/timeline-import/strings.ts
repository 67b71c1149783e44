// Texts of the page that imports cut lists.

import { count, grouped } from "../../lib/format";
import { texts } from "../../i18n/language";

const subclips = (number: number) => count(number, "subclip");

export const IMPORT = texts("IMPORT", {
  title: "Cut list",
  drop: "Drop a cut list here, or choose a file",
  dropHint:
    "EDL, ALE, CSV, FCPXML, Premiere XML or OTIO, as your edit software saves it. You see which video each line means before anything is made.",
  choose: "Choose file",
  another: "Open another",
  lists: "Open lists",
  close: "Close list",
  tooLarge: (size: string) => `This file has ${size}. A cut list has at most 32 MB.`,
  reading: (name: string) => `Reading ${name}`,
  readFailed: (name: string) => `Could not read ${name}`,
  again: "Match again",
  againHint: "Looks for videos that were uploaded in the meantime",
  empty: "There are no cuts in this list.",
  needLook: (open: number, all: number) =>
    open === 0
      ? `${count(all, "line")}, nothing to decide.`
      : `${grouped(open)} of ${count(all, "line")} ${open === 1 ? "needs" : "need"} a look.`,
  noVideos: (missing: number, all: number) =>
    `${grouped(missing)} of ${count(all, "line")} ${missing === 1 ? "has" : "have"} no video.`,
  whichVideo: "Is the whole list for one video? Choose it",
  searchVideo: "Search videos",
  view: "Lines",
  views: { all: "All", doubtful: "Doubtful", missing: "No video", failed: "Not made" },
  counted: (name: string, number: number) => `${name} ${grouped(number)}`,
  suggestions: (number: number) => `Take the first suggestion for ${grouped(number)}`,
  includeAll: "Include all lines that are shown",
  columns: { list: "In the list", video: "Video", match: "Match" },
  /** A line for screen readers. */
  line: (number: number, name: string, start: string, end: string) =>
    `Line ${number}: ${name}, ${start} to ${end}`,
  unnamed: "Unnamed",
  candidates: (number: number) => `Video for line ${number}`,
  watch: (name: string) => `Watch this part of ${name}`,
  onCard: (card: string) => `card ${card}`,
  states: {
    sure: "Sure",
    doubtful: "Doubtful",
    missing: "No video",
    marker: "Markers",
    chosen: "Chosen",
    out: "Left out",
  },
  subclip: "Subclip",
  subclipLabel: (name: string) => `Open subclip of ${name}`,
  failed: "Not made",
  marked: "Markers added",
  bar: "Use the chosen lines",
  chosen: (number: number) => `${grouped(number)} chosen`,
  handles: "Handles",
  handlesHint: "Frames added before and after each cut, as far as the video has them",
  frames: "frames",
  make: "Make subclips",
  making: (done: number, all: number) => `${grouped(done)} of ${grouped(all)}`,
  render: "Render as files",
  made: (fresh: number, known: number) =>
    known === 0
      ? `${subclips(fresh)} made.`
      : fresh === 0
        ? `${subclips(known)} existed already.`
        : `${subclips(fresh)} made, ${grouped(known)} existed already.`,
  markers: (number: number) => `Markers of ${count(number, "line")} added.`,
  notMade: (number: number) => `${count(number, "line")} failed, with the reason beside it.`,
  showMade: "Go to the first subclip",
  files: (ready: number, all: number) => `${grouped(ready)} of ${count(all, "file")} ready`,
  filesFailed: (number: number) => `${grouped(number)} failed`,
  filesProgress: "Files that are ready",
  download: "Download files",
  save: "Save as list…",
  saveTitle: "Save as list",
  saveHint: (number: number) => `A new list with the ${count(number, "chosen cut")}, in this order.`,
  format: "Format",
  media: "Files it points to",
  originals: "Originals",
  proxies: "Edit proxies",
  folder: "Folder of the files",
  folderHint:
    "Leave it empty for the paths that this node knows; other files are named alone. {card} stands for the name of the card.",
  saving: "Saving",
  saveButton: "Save",
  cancel: "Cancel",
  saved: (number: number) => `List with ${count(number, "cut")} saved.`,
} as const);
