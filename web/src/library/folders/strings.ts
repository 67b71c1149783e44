// Texts of folders.

import { texts } from "../../i18n/language";
import { count, grouped } from "../../lib/format";

export const FOLDERS = texts("FOLDERS", {
  label: "Folders",
  folder: "Folder",
  new: "New folder",
  name: "Folder name",
  actions: (name: string) => `Folder actions: ${name}`,
  moveTo: "Move to folder",
  moved: (number: number, folder: string) => `${count(number, "item")} moved into ${folder}.`,
  otherProject: "These items are in another project. A manager must move them to this project first.",
  deleteTitle: (name: string) => `Delete the folder ${name}?`,
  deleteHint: "Its subfolders are deleted too, and all items in them are moved to the trash.",
  moreSources: "Show more sources",
  notFound: "Project or folder not found",
  notFoundHint: "It was deleted, or you don’t have access to it.",
  unsafeSources: (number: number) => `${grouped(number)} not safe to erase`,
  sources: (shown: number, all: number) => `Erase status of ${grouped(shown)} of ${count(all, "source")}`,
  showAll: "Show all folders",
  showFewer: "Show fewer folders",
  download: "Download folder",
  loadFailed: "Could not load the folders.",
} as const);
