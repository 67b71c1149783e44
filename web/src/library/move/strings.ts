// Texts of the dialog that confirms a move to another project.

import { count } from "../../lib/format";
import { texts } from "../../i18n/language";

export const MOVE = texts("MOVE", {
  title: (number: number, project: string) => `Move ${count(number, "item")} to ${project}?`,
  versions: "All versions of a video move together, with their synced audio.",
  links: "These review links will no longer show the moved videos:",
  bins: "These bins will no longer contain the moved videos:",
  stringouts: "These string-outs will have gaps until you move the videos back:",
  undoHint: "If you move the videos back, they return to their bins and review links.",
  locked: (day: string) =>
    `Locked originals stay locked after the move. They can’t be deleted permanently until ${day}.`,
  alreadyThere: (project: string) => `The selected items are already in ${project}.`,
  confirm: "Move",
  cancel: "Cancel",
} as const);
