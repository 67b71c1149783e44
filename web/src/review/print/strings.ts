// Texts of the page with all notes on a video, for printing.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const NOTES = texts("NOTES", {
  title: (video: string) => `Notes on ${video}`,
  print: "Print or save as PDF",
  back: "Back to the video",
  loadFailed: "Could not load the notes",
  none: "There are no notes on this video.",
  resolved: "Include resolved notes",
  sharedOnly: "Only comments visible to guests",
  collecting: (done: number, all: number) => `Capturing frames: ${done} of ${all}`,
  noPicture: "No picture of this frame",
  picture: (place: string) => `Frame at ${place}`,
  count: (number: number) => count(number, "note"),
  state: (when: string) => `As of ${when}`,
  verdicts: "Verdicts",
  approved: (name: string, when: string) => `Approved by ${name}, ${when}`,
  needsChanges: (name: string, when: string) => `Changes requested by ${name}, ${when}`,
} as const);
