// Texts of the folder navigation.

import { texts } from "../../i18n/language";

export const FOLDERS = texts("FOLDERS", {
  label: "Folders",
  showAll: "Show all folders",
  showFewer: "Show fewer folders",
  download: "Download folder",
  loadFailed: "Could not load the folders.",
} as const);
