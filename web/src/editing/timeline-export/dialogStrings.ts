// Texts of the export dialog.

import { texts } from "../../i18n/language";

export const EXPORT = texts("EXPORT", {
  hint: "Export subclips as a timeline, or comments as markers.",
  stringoutHint: "Export the string-out as a timeline, or its comments as markers.",
  stringoutEmpty: "Add a video or subclip first.",
  software: "Editing software",
  options: "More options",
  linkTo: "Link to",
  folder: "Media folder",
  folderHint: "The folder on the editing workstation. {card} is replaced with the card’s name.",
  reels: "Reel names in EDL",
  shortReels: "8 characters",
  longReels: "32 characters",
  aleFormat: "Project format for ALE",
  originals: "Originals",
  proxies: "Edit proxies",
  others: "Other software",
  comments: "Comments",
  print: "Print or save as PDF",
  frame: "Current frame",
  still: "Download still (PNG)",
  capturing: "Capturing frame…",
  stillFailed: "Could not capture this frame. Check that the video plays, then try again.",
} as const);
