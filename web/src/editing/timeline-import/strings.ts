// Texts of the timeline import page.

import { count, grouped, plural } from "../../lib/format";
import { texts } from "../../i18n/language";

const subclips = (number: number) => count(number, "subclip");

export const IMPORT = texts("IMPORT", {
  title: "Import timeline",
  drop: "Drop a timeline here, or choose a file",
  dropHint:
    "Export an EDL, ALE, CSV, FCPXML, FCP 7 XML (Premiere) or OTIO file from your NLE. You can check the matches before any subclips are created.",
  choose: "Choose file",
  another: "Import another",
  lists: "Imported timelines",
  close: "Close timeline",
  tooLarge: (size: string) => `This file is ${size}. The limit for timelines is 32 MB.`,
  reading: (name: string) => `Reading ${name}`,
  readFailed: (name: string) => `Could not read ${name}`,
  again: "Match again",
  againHint: "Check for newly uploaded videos",
  empty: "This timeline has no events.",
  summary: (open: number, all: number) =>
    open === 0
      ? plural(all, "1 event matched.", `All ${grouped(all)} events matched.`)
      : `${grouped(open)} of ${count(all, "event")} ${plural(open, "needs", "need")} review.`,
  noVideos: (missing: number, all: number) =>
    `${grouped(missing)} of ${count(all, "event")} ${plural(missing, "has", "have")} no matching video.`,
  whichVideo: "If all events come from one video, choose it here",
  searchVideo: "Search videos",
  view: "Filter events",
  views: { all: "All", doubtful: "Needs review", missing: "No match", failed: "Failed" },
  counted: (name: string, number: number) => `${name} ${grouped(number)}`,
  suggestions: (number: number) => `Accept ${count(number, "suggestion")}`,
  includeAll: "Select all events shown",
  columns: { list: "Event", video: "Video", match: "Match" },
  /** An event’s label for screen readers. */
  event: (number: string, name: string, start: string, end: string) =>
    `Event ${number}: ${name}, ${start} to ${end}`,
  repeatedBy: (numbers: readonly string[]) =>
    `Also ${plural(numbers.length, "event", "events")} ${numbers.join(", ")}`,
  unnamed: "Unnamed",
  candidates: (number: string) => `Video for event ${number}`,
  watch: (name: string) => `Preview this range of ${name}`,
  onCard: (card: string) => `from ${card}`,
  states: {
    sure: "Matched",
    doubtful: "Needs review",
    missing: "No match",
    marker: "Markers",
    chosen: "Matched manually",
    out: "Skipped",
  },
  subclip: "Subclip",
  subclipLabel: (name: string) => `Open subclip ${name}`,
  failed: "Failed",
  marked: "Markers imported",
  bar: "Actions for selected events",
  chosen: (number: number) => `${grouped(number)} selected`,
  handles: "Handles",
  handlesHint: "Extra frames before and after each event, where the source has them",
  frames: "frames",
  make: "Create subclips",
  making: (done: number, all: number) => `${grouped(done)} of ${grouped(all)}`,
  render: "Render as files",
  events: (number: number) => count(number, "event"),
  replaces: (number: number) => `${count(number, "existing file")} in another format will be replaced.`,
  still: "A still can’t be a subclip.",
  stills: (number: number) => `${count(number, "still")} skipped.`,
  made: (fresh: number, known: number) =>
    known === 0
      ? `${subclips(fresh)} created.`
      : fresh === 0
        ? `${subclips(known)} already existed.`
        : `${subclips(fresh)} created, ${grouped(known)} already existed.`,
  markers: (number: number) => `Markers imported from ${count(number, "event")}.`,
  notMade: (number: number) => `${count(number, "event")} failed. See the Match column for details.`,
  showMade: "Go to the first subclip",
  files: (ready: number, all: number) => `${grouped(ready)} of ${count(all, "file")} ready`,
  filesFailed: (number: number) => `${grouped(number)} failed`,
  filesProgress: "Render progress",
  download: "Download files",
  save: "Export timeline…",
  saveTitle: "Export timeline",
  saveHint: (number: number) =>
    plural(
      number,
      "Exports the selected event as a new timeline.",
      `Exports the ${grouped(number)} selected events as a new timeline, in this order.`,
    ),
  cutsOnly: "The new timeline contains only cuts. Transitions and speed changes are left out.",
  format: "Format",
  media: "Link to",
  originals: "Originals",
  proxies: "Proxies",
  folder: "Media folder",
  folderHint:
    "{card} is replaced with the card’s name. If you leave this empty, files on external storage keep their paths, and other files are referenced by name only.",
  saving: "Exporting",
  saveButton: "Export",
  cancel: "Cancel",
  saved: (number: number) => `Timeline exported with ${count(number, "event")}.`,
} as const);
