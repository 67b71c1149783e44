// Texts about versions and their comparison.

import { count } from "../../lib/format";
import { texts } from "../../i18n/language";

export const VERSIONS = texts("VERSIONS", {
  label: "Versions",
  place: (version: number, versions: number) => `Version ${version} of ${versions}`,
  short: (version: number) => `Version ${version}`,
  compareWith: (version: number) => `Compare with version ${version}`,
  takeOut: "Take this video out of the versions",
  takeOutNote: "It becomes a film of its own",
  takenOut: (name: string) => `${name} is no longer a version of this film.`,
  question: (name: string) => `Is this the next version of ${name}?`,
  awaitsNotes: "Open comments of the last version are being taken over.",
  /** Followed by a link to that version. */
  leftNotes: (number: number) =>
    `${count(number, "open comment")} on pictures that this version no longer has:`,
  yes: "Yes",
  no: "No",
  stacked: (name: string, older: string) => `${name} is now the next version of ${older}.`,
} as const);

export const COMPARE = texts("COMPARE", {
  title: "Comparison",
  side: "Side by side",
  wipe: "Wipe",
  border: "Border between the versions",
  view: "View",
  sound: "Sound",
  offset: "Offset in frames",
  earlier: "One frame earlier",
  later: "One frame later",
  close: "End comparison",
  missing: "The other version cannot be played yet.",
} as const);
