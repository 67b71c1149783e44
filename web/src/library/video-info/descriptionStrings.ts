// Texts of a video's description.

import { texts } from "../../i18n/language";

export const DESCRIPTION = texts("DESCRIPTION", {
  title: "Description",
  placeholder: "Add a description",
  unsaved: "Press Enter to save, or Esc to discard.",
  failed: "Could not save the description.",
} as const);
