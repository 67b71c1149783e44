// Texts of the dialog for tags and bins.

import { texts } from "../../i18n/language";
import { count, grouped, plural } from "../../lib/format";

const videos = (number: number) => count(number, "video");

export const LABELS = texts("LABELS", {
  title: (number: number, name: string) => `Edit tags and bins (${plural(number, name, videos(number))})`,
  tags: "Tags",
  bins: "Bins",
  noBins: "No bins yet.",
  add: "Add",
  addTag: "Add a tag",
  newBin: "New bin",
  some: (number: number, total: number) => `${grouped(number)} of ${grouped(total)}`,
  done: "Done",
  tagAdded: (number: number, tag: string) => `Tag ${tag} added to ${videos(number)}.`,
  tagRemoved: (number: number, tag: string) => `Tag ${tag} removed from ${videos(number)}.`,
  binAdded: (number: number, bin: string) => `${videos(number)} added to ${bin}.`,
  binRemoved: (number: number, bin: string) => `${videos(number)} removed from ${bin}.`,
} as const);
