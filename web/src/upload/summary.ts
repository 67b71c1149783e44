// The progress of uploads for the rest of the page, without loading the upload code.

import { useSyncExternalStore } from "react";
import { assignProject } from "./project";

export interface UploadSummary {
  /** Number of active uploads. */
  active: number;
  /** Number of uploads in the list, also finished ones, and of files that are about to be. */
  listed: number;
  /** Total progress, as in the upload panel. */
  permille: number;
}

let summary: UploadSummary = { active: 0, listed: 0, permille: 0 };
let pendingFiles: File[] = [];
const listeners = new Set<() => void>();

function emit() {
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function publishSummary(next: UploadSummary) {
  const isSame =
    next.active === summary.active && next.listed === summary.listed && next.permille === summary.permille;
  if (isSame) return;
  summary = next;
  emit();
}

export function useUploadSummary(): UploadSummary {
  return useSyncExternalStore(subscribe, () => summary);
}

/** Uploads files. They are kept here until the upload code is loaded, which the panel of the uploads does. */
export function uploadFiles(files: Iterable<File>) {
  pendingFiles = [...pendingFiles, ...files];
  assignProject(pendingFiles);
  if (pendingFiles.length === 0) return;
  summary = { ...summary, listed: summary.listed + pendingFiles.length };
  emit();
}

/** Returns the files from `uploadFiles` and clears the list. */
export function takePendingFiles(): File[] {
  const files = pendingFiles;
  pendingFiles = [];
  return files;
}

/** Calls `listener` when there may be pending files. */
export function onPendingFiles(listener: () => void): () => void {
  return subscribe(listener);
}
