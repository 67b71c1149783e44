// Texts about subclips.

import { texts } from "../../i18n/language";
import { bytes } from "../../lib/format";

export const CLIPS = texts("CLIPS", {
  title: "Subclips",
  none: "No subclips yet. Mark in with I and out with O, then press Enter to name and save.",
  export: "Export",
  exportLabel: "Export subclips and comments",
  exportNone: "Nothing to export yet. Save a subclip or add a comment first.",
  move: (name: string) => `Move ${name}: drag it, or press Alt and an arrow key`,
  moved: (name: string, place: number, total: number) => `${name} is now ${place} of ${total}.`,
  orderFailed: "Could not save the order.",
  sortByTime: "Sort by time",
  sorted: "Subclips sorted by in point.",
  play: (name: string) => `Play ${name}`,
  render: "Create file",
  renderLabel: (name: string) => `Create file from ${name}`,
  download: "Download",
  downloadLabel: (name: string, size: number | null) =>
    size === null ? `Download ${name}` : `Download ${name}, ${bytes(size)}`,
  rename: (name: string) => `Rename ${name}`,
  delete: (name: string) => `Delete ${name}`,
  deleted: (name: string) => `${name} deleted.`,
  deleteFailed: "Could not delete.",
  nameLabel: "New name",
  frame: (frame: number) => `frame ${frame}`,
  states: {
    virtual: "No file",
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    failed: "Failed",
  },
} as const);
