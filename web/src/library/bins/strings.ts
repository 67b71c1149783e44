// Texts about bins: their menu, and what is done with them.

import { texts } from "../../i18n/language";

export const BINS = texts("BINS", {
  new: "New bin",
  name: "Bin name",
  actions: (name: string) => `Actions for ${name}`,
  newInside: "New bin inside",
  rename: "Rename",
  move: "Move",
  share: "Share with guests",
  delete: "Delete",
  inside: (name: string) => `Bins inside ${name}`,
  moveTitle: (name: string) => `Move ${name}`,
  moveHint: "Choose the bin that will contain it.",
  noTarget: "There is no other bin to move it into.",
  top: "Not in another bin",
  moved: (name: string, into: string) => `${name} moved into ${into}.`,
  movedToTop: (name: string) => `${name} is no longer in another bin.`,
  deleted: (name: string) => `Bin ${name} deleted. Its videos stay in the library.`,
  deletedWithInner: (name: string) =>
    `Bin ${name} and the bins inside it deleted. Their videos stay in the library.`,
  deleteFailed: "Could not delete the bin.",
  save: "Save",
  cancel: "Cancel",
} as const);
