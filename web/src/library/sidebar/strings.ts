// Texts of the library's column with places.

import { texts } from "../../i18n/language";

export const PLACES = texts("PLACES", {
  label: "Places",
  /** The button that shows them on small screens. */
  browse: "Browse",
  all: "All videos",
  week: "Added this week",
  waiting: "Waiting for you",
  failed: "Failed",
  cutList: "Cut list…",
  bins: "Bins",
  noBins: "Drag videos onto a bin to collect them.",
  cards: "Cards",
  storages: "Storage",
  inside: (folder: string) => `Folders in ${folder}`,
  away: (folder: string) => `${folder}: no running node can read this storage.`,
} as const);

export const SEARCHES = texts("SEARCHES", {
  title: "Saved searches",
  saveThis: "Save this search",
  name: "Name of the search",
  save: "Save",
  delete: (name: string) => `Delete ${name}`,
  deleted: (name: string) => `Search ${name} deleted.`,
  deleteFailed: "The search could not be deleted.",
} as const);
