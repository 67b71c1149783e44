// Texts about upload links.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const UPLOAD_LINKS = texts("UPLOAD_LINKS", {
  hint: "Guests can send files to a project without an account. They can’t see anything in it.",
  create: "New upload link",
  example: "e.g. Drone footage, day 3",
  projectHint: "Guests don’t see the project’s name.",
  limit: "Total size limit (GB)",
  message: "Instructions",
  created: "Anyone who has this link can upload files until it expires.",
  address: "Upload link URL",
  received: "Received",
  showFiles: "Show files",
  arrived: (files: number, link: string) => `${count(files, "file")} received through “${link}”`,
  usage: (files: number, used: string, limit: string) => `${count(files, "file")} · ${used} of ${limit}`,
  disabled: "Disabled",
  disableNote: "Cancels unfinished uploads",
  deleteNote: "Uploaded files are kept",
  empty: "No upload links yet",
  emptyHint: "Create one to collect footage from a client or freelancer.",
} as const);
