// Texts of the trash.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const TRASH = texts("TRASH", {
  empty: "The trash is empty",
  emptyHint:
    "Deleted videos, subclips, string-outs and comments are kept here for a limited time, so that you can restore them.",
  deleted: (when: string, by: string | null) => (by ? `Deleted ${when} by ${by}` : `Deleted ${when}`),
  lockedUntil: (day: string) => `Locked until ${day}`,
  keptUntil: (day: string) => `Kept until ${day}`,
  restore: "Restore",
  restoreLabel: (name: string) => `Restore: ${name}`,
  restored: (name: string) => `Restored ${name}`,
  purge: "Delete permanently",
  purgeLabel: (name: string) => `Delete permanently: ${name}`,
  purgeTitle: (name: string) => `Delete ${name} permanently?`,
  purgeHint:
    "This deletes the original and all files rendered from it. Copies in archives are deleted too, unless the archive keeps deleted files. It can’t be undone.",
  files: "Files",
  quoted: (text: string) => `“${text}”`,
  reply: "Reply",
  moreComments: "Show more comments",
  commentRestored: (video: string) => `Restored the comment on ${video}`,
  commentPurgeHint: "This deletes the comment along with its replies and drawings. It can’t be undone.",
  held: "Uploaded while its site was disconnected. Kept until a manager restores or deletes it.",
  emptyTrash: "Empty trash",
  items: (number: number) => count(number, "item"),
  restoredItems: (number: number) => `${count(number, "item")} restored.`,
  purgedItems: (number: number) => `${count(number, "item")} deleted permanently.`,
  skipped: (number: number) => `${count(number, "item is", "items are")} still in the trash.`,
  purgeItemsHint:
    "This deletes the originals and all files rendered from them. Copies in archives are deleted too, unless the archive keeps deleted files. It can’t be undone.",
  purgeCommentsHint: "This deletes the comments along with their replies and drawings. It can’t be undone.",
  purgeOthersHint: "This can’t be undone. No videos are deleted.",
} as const);
