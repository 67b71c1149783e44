// The export formats of each NLE, and the NLE that the browser remembers.

import { useState } from "react";
import type { ExportFormat } from "../../api/types";

/** Each NLE with its formats for clips, and that for markers only. */
export const NLES: ReadonlyMap<string, readonly ExportFormat[]> = new Map<string, ExportFormat[]>([
  ["DaVinci Resolve", ["fcpxml-resolve", "resolve-markers"]],
  ["Premiere Pro", ["fcp7xml", "premiere-markers"]],
  ["Media Composer", ["edl", "ale", "avid-markers"]],
  ["Final Cut Pro", ["fcpxml"]],
]);
export const OTHER_FORMATS: readonly ExportFormat[] = ["edl", "otio", "csv"];

const KEY = "reelmesh-nle";
const DEFAULT_NLE = "DaVinci Resolve";

/** The name is empty for other software. */
export function useNle(): [string, (name: string) => void] {
  const [nle, setNle] = useState(recall);
  const choose = (name: string) => {
    setNle(name);
    try {
      localStorage.setItem(KEY, name);
    } catch {
      // The choice lasts as long as the dialog.
    }
  };
  return [NLES.has(nle) ? nle : "", choose];
}

function recall(): string {
  try {
    return localStorage.getItem(KEY) ?? DEFAULT_NLE;
  } catch {
    // Storage is blocked.
    return DEFAULT_NLE;
  }
}
