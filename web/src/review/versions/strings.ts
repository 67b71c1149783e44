// Texts about versions and their comparison.

import { count } from "../../lib/format";
import { texts } from "../../i18n/language";

export const VERSIONS = texts("VERSIONS", {
  label: "Versions",
  place: (version: number, versions: number) => `Version ${version} of ${versions}`,
  short: (version: number) => `Version ${version}`,
  compareWith: (version: number) => `Compare with version ${version}`,
  unstack: "Remove from version stack",
  unstackNote: "Keeps it as a separate video",
  unstacked: (name: string) => `${name} removed from the version stack.`,
  question: (name: string) => `Is this a new version of ${name}?`,
  carryingOver: (version: number) => `Carrying over open comments from v${version}…`,
  /** Followed by a link to that version. */
  cutComments: (number: number) =>
    `${count(number, "open comment is on a shot that was", "open comments are on shots that were")} cut:`,
  upload: "Upload new version",
  dropped: (name: string) => `${name} can become its next version, or stay a separate video.`,
  add: "Add as new version",
  keepSeparate: "Keep separate",
  duplicate: (name: string) => `${name} is already in the library, so it wasn’t added as a new version.`,
  open: "Open",
  yes: "Yes",
  no: "No",
  stacked: (name: string, older: string) => `${name} is now a new version of ${older}.`,
} as const);

export const COMPARE = texts("COMPARE", {
  title: "Comparison",
  side: "Side by side",
  wipe: "Wipe",
  border: "Wipe position",
  view: "View",
  audio: "Audio",
  offset: "Offset in frames",
  earlier: "One frame earlier",
  later: "One frame later",
  close: "Close comparison",
  missing: "The other version isn’t ready to play yet.",
} as const);
