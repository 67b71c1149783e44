// Texts about grades.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const GRADES = texts("GRADES", {
  title: "Grade (ASC CDL)",
  none: "No grade. Drop a .cdl, .cc or .ccc file on this page to apply one.",
  slope: "Slope",
  offset: "Offset",
  power: "Power",
  saturation: "Saturation",
  choose: "Import grade…",
  download: "Download as .cdl",
  remove: "Remove grade",
  removed: "Removed the grade.",
  failed: (file: string) => `Could not import ${file}.`,
  applied: (file: string) => `Applied the grade in ${file}.`,
  imported: (file: string, videos: number) => `${file} changed the grade of ${count(videos, "video")}.`,
  skipped: (grades: number, first: string) => `Skipped ${count(grades, "grade")}. ${first}`,
  confirm: (file: string) => `Import ${file}?`,
  changes: (videos: number) => `The file changes the grade of ${count(videos, "video")}.`,
  import: "Import",
} as const);
