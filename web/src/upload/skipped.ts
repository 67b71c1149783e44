// The files of chosen or dropped folders that are not uploaded. Users check this list before they wipe a card.

import { useSyncExternalStore } from "react";

export type SkipReason = "hidden" | "unreadable" | "tooMany" | "notAdded";

let skipped: ReadonlyMap<string, SkipReason> = new Map();
const listeners = new Set<() => void>();

function publish(next: ReadonlyMap<string, SkipReason>) {
  skipped = next;
  for (const listener of listeners) listener();
}

export function reportSkipped(files: Iterable<readonly [path: string, reason: SkipReason]>) {
  publish(new Map([...skipped, ...files]));
}

export function clearSkipped() {
  publish(new Map());
}

export function skippedFiles(): ReadonlyMap<string, SkipReason> {
  return skipped;
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useSkipped(): ReadonlyMap<string, SkipReason> {
  return useSyncExternalStore(subscribe, skippedFiles);
}
