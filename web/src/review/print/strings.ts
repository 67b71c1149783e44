// Texts of the page that prints a video's comments.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const PRINT = texts("PRINT", {
  title: (video: string) => `Comments on ${video}`,
  print: "Print or save as PDF",
  back: "Back to video",
  loadFailed: "Could not load the comments",
  none: "This video has no comments.",
  resolved: "Include resolved comments",
  sharedOnly: "Only comments visible to guests",
  collecting: (done: number, all: number) => `Capturing frames: ${done} of ${all}`,
  noFrame: "Frame unavailable",
  frame: (place: string) => `Frame at ${place}`,
  count: (number: number) => count(number, "comment"),
  state: (when: string) => `As of ${when}`,
  approvals: "Approvals",
  approved: (name: string, when: string) => `Approved by ${name}, ${when}`,
  needsChanges: (name: string, when: string) => `Changes requested by ${name}, ${when}`,
} as const);
