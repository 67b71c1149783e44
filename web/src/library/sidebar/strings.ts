// Texts of the library's sidebar.

import { texts } from "../../i18n/language";

export const SIDEBAR = texts("SIDEBAR", {
  label: "Sidebar",
  week: "Added this week",
  importTimeline: "Import timeline…",
  proxyRules: "Proxy rules",
  bins: "Bins",
  noBins: "Create a bin, then drag videos onto it.",
  inside: (folder: string) => `Folders in ${folder}`,
  offlineStorages: "Offline storage",
  away: (folder: string) => `${folder} is offline. None of the available nodes can access it.`,
} as const);

export const SEARCHES = texts("SEARCHES", {
  title: "Saved searches",
  saveThis: "Save this search",
  name: "Search name",
  save: "Save",
  delete: (name: string) => `Delete ${name}`,
  deleted: (name: string) => `Saved search ${name} deleted.`,
  deleteFailed: "Could not delete the saved search.",
} as const);
