// The names of the export formats.

import { texts } from "../../i18n/language";

export const FORMATS = texts("FORMATS", {
  edl: { name: "EDL", note: "CMX 3600" },
  fcpxml: { name: "FCPXML", note: "Final Cut Pro" },
  "fcpxml-resolve": { name: "FCPXML", note: "Resolve" },
  fcp7xml: { name: "FCP 7 XML", note: "Premiere, Resolve" },
  otio: { name: "OTIO", note: "OpenTimelineIO" },
  ale: { name: "ALE", note: "Media Composer" },
  csv: { name: "CSV", note: "Spreadsheets" },
  "resolve-markers": { name: "Markers", note: "Resolve" },
  "premiere-markers": { name: "Markers", note: "Premiere" },
  "avid-markers": { name: "Markers", note: "Media Composer" },
} as const);
