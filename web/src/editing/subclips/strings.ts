// Texts about subclips.

import { texts } from "../../i18n/language";
import { bytes } from "../../lib/format";

export const SUBCLIPS = texts("SUBCLIPS", {
  title: "Subclips",
  none: "No subclips yet. Press I and O to mark in and out, then Enter to name and save a subclip.",
  noneToView: "No subclips yet.",
  export: "Export",
  exportLabel: "Export subclips and comments",
  exportNone: "Nothing to export yet. Save a subclip or add a comment first.",
  move: (name: string) => `Reorder ${name}: drag, or press Alt and the up or down arrow`,
  moved: (name: string, place: number, total: number) => `${name} moved to position ${place} of ${total}.`,
  orderFailed: "Could not save the order.",
  sortByTime: "Sort by in point",
  sorted: "Subclips sorted by in point.",
  play: (name: string) => `Play ${name}`,
  render: "Render",
  renderLabel: (name: string) => `Render ${name}`,
  changeFormat: "Change format",
  changeFormatLabel: (name: string) => `Change format of ${name}`,
  createYourOwn: "For an H.264 file, create your own subclip of the same frames.",
  replacesFile: "The subclip is rendered again, and the new file replaces the current one.",
  download: "Download",
  downloadFrames: (name: string) => `Download the frames of ${name} as a ZIP`,
  downloadLabel: (name: string, size: number | null) =>
    size === null ? `Download ${name}` : `Download ${name}, ${bytes(size)}`,
  actions: (name: string) => `Actions for ${name}`,
  deleted: (name: string) => `${name} deleted.`,
  deleteFailed: "Could not delete the subclip.",
  nameLabel: "New name",
  states: {
    virtual: "Not rendered",
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    failed: "Failed",
  },
} as const);
