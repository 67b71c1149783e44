// Texts about the fields of a video.

import { texts } from "../../i18n/language";

export const FIELDS = texts("FIELDS", {
  title: "Fields",
  none: "No fields yet. Fields hold details such as client or shot.",
  edit: "Edit fields",
  name: "Name",
  value: "Value",
  add: "Add field",
  remove: "Remove",
  duplicate: (name: string) => `Two fields are named “${name}”. Rename or remove one.`,
  of: (videos: string) => `Fields of ${videos}`,
  mixed: "Mixed values",
  removed: "Will be removed",
  changed: (videos: string) => `Changed the fields of ${videos}.`,
  filterBy: "Filter by field",
  filter: "Filter",
  save: "Save",
  cancel: "Cancel",
} as const);
