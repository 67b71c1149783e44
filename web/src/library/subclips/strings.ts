// Texts of the list of all subclips.

import { texts } from "../../i18n/language";

export const SUBCLIP_LIST = texts("SUBCLIP_LIST", {
  search: "Search subclips",
  searchable: "Name, video, tag",
  allProjects: "All projects",
  bySource: "Video and in point",
  in: "In",
  out: "Out",
  loadFailed: "Could not load the subclips",
  empty: "No subclips yet",
  emptyHint: "To create a subclip, open a video, mark a range with I and O, and press Enter.",
  emptyTouchHint:
    "To create a subclip, open a video, mark in and out, and save the range on the Subclips tab.",
  noMatches: "No subclips match your search",
  deleted: (name: string) => `Deleted ${name}.`,
  deleteFailed: (name: string) => `Could not delete ${name}.`,
} as const);
