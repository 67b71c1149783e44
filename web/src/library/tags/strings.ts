// Texts of the dialog for tags and bins.

import { texts } from "../../i18n/language";
import { count, grouped, plural } from "../../lib/format";

const items = (number: number) => count(number, "item");

export const LABELS = texts("LABELS", {
  title: (number: number, name: string) => `Edit tags and bins (${plural(number, name, items(number))})`,
  tags: "Tags",
  bins: "Bins",
  noBins: "No bins yet.",
  add: "Add",
  addTag: "Add a tag",
  newBin: "New bin",
  some: (number: number, total: number) => `${grouped(number)} of ${grouped(total)}`,
  done: "Done",
  tagAdded: (number: number, tag: string) => `Tag ${tag} added to ${items(number)}.`,
  tagsAdded: (number: number, tags: string) => `Tags ${tags} added to ${items(number)}.`,
  tagRemoved: (number: number, tag: string) => `Tag ${tag} removed from ${items(number)}.`,
  binAdded: (number: number, bin: string) => `${items(number)} added to ${bin}.`,
  binRemoved: (number: number, bin: string) => `${items(number)} removed from ${bin}.`,
} as const);
