// Texts of the trash.

import { texts } from "../../i18n/language";

export const TRASH = texts("TRASH", {
  empty: "The trash is empty",
  emptyHint: "Deleted videos and comments stay here for some time, with everything that belongs to them.",
  deleted: (when: string, by: string | null) => (by ? `Deleted ${when} by ${by}` : `Deleted ${when}`),
  keptUntil: (day: string) => `Kept until ${day}`,
  restore: "Restore",
  restoreLabel: (name: string) => `Restore: ${name}`,
  restored: (name: string) => `Restored ${name}`,
  forever: "Delete permanently",
  foreverLabel: (name: string) => `Delete permanently: ${name}`,
  foreverTitle: (name: string) => `Delete ${name} permanently?`,
  foreverHint: "The original and everything made from it are removed. This cannot be undone.",
  videos: "Videos",
  quoted: (text: string) => `“${text}”`,
  moreComments: "Show more comments",
  commentRestored: (video: string) => `Restored the comment on ${video}`,
  commentForeverHint: "The comment is removed with its replies and drawings. This cannot be undone.",
} as const);
