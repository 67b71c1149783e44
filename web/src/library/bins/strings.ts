// Texts about bins: their menu, and what is done with them.

import { texts } from "../../i18n/language";

export const BINS = texts("BINS", {
  new: "New bin",
  name: "Bin name",
  actions: (name: string) => `Actions for ${name}`,
  newInside: "New sub-bin",
  rename: "Rename",
  move: "Move",
  share: "Create review link",
  delete: "Delete",
  inside: (name: string) => `Bins inside ${name}`,
  moveTitle: (name: string) => `Move ${name}`,
  moveHint: "Choose a destination bin.",
  noTarget: "There is no other bin to move it into.",
  top: "Top level",
  moved: (name: string, into: string) => `${name} moved into ${into}.`,
  movedToTop: (name: string) => `${name} moved to the top level.`,
  deleted: (name: string) => `Bin ${name} deleted. Its videos are still in the library.`,
  deletedWithInner: (name: string) =>
    `Bin ${name} and its sub-bins deleted. Their videos are still in the library.`,
  deleteFailed: "Could not delete the bin.",
  cancel: "Cancel",
} as const);
