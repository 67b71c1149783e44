// Texts of the library.

import { texts } from "../i18n/language";
import { count, plural } from "../lib/format";

const items = (number: number) => count(number, "item");

export const LIBRARY = texts("LIBRARY", {
  skipped: (number: number) => `Skipped ${items(number)} that you can no longer access.`,
  title: "All items",
  /** The button that shows the sidebar on small screens. */
  browse: "Browse",
  waiting: "Awaiting your approval",
  failed: "Failed",
  items,
  loading: "Loading the library",
  search: "Search videos",
  /** The placeholder of the search field. */
  searchable: "Name, tag, comment, speech",
  searchShort: "Search",
  order: "Sort by",
  orders: {
    "-created_at": "Newest first",
    created_at: "Oldest first",
    filename: "Name, A to Z",
    "-filename": "Name, Z to A",
    duration: "Shortest first",
    "-duration": "Longest first",
    timecode: "Timecode, earliest",
    "-timecode": "Timecode, latest",
    size: "Smallest first",
    "-size": "Largest first",
    recorded_at: "Shoot date, oldest",
    "-recorded_at": "Shoot date, newest",
  },
  layout: "Layout",
  grid: "Grid",
  list: "List",
  loadFailed: "Could not load the library",
  noMatches: "No items match your search and filters",
  noMatchesHint: "Try different search terms, or remove a filter.",
  filters: "Filters",
  showAll: "Show all items",
  progress: "Progress",
  errorCode: (code: string) => `Error code: ${code}`,
  /** The nodes that receive, check or render the video; shown beside its status. */
  activeNodes: (nodes: readonly string[]) =>
    nodes.length > 2 ? `on ${count(nodes.length, "node")}` : `on ${nodes.join(" and ")}`,
  moreFailed: "Could not load more items.",
  tryAgain: "Try again",
  openComments: (number: number) => count(number, "open comment"),
  warnings: (number: number) => count(number, "warning"),
  select: (name: string) => `Select ${name}`,
  deleted: (number: number, name: string) => `${plural(number, name, items(number))} moved to the trash.`,
  deleteFailed: (number: number, name: string) =>
    `Could not move ${plural(number, name, items(number))} to the trash.`,
  noFrames: "No frames yet",
  missingFrames: (number: number) => count(number, "missing", "missing"),
  results: "Results",
  tileSize: "Thumbnail size",
  incomplete: "Upload incomplete",
  subclips: (number: number) => count(number, "subclip"),
  actions: (name: string) => `Actions for ${name}`,
  stars: (number: number) => count(number, "star"),
  proxy: {
    queued: "Proxy queued",
    rendering: "Proxy rendering",
    ready: "Proxy ready",
    failed: "Proxy failed",
  },
} as const);
