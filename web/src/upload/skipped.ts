// The files of chosen or dropped folders that are not uploaded. Users check this list before they wipe a card.

import { useSyncExternalStore } from "react";

/** The reason for each path, as a sentence. */
let skipped: ReadonlyMap<string, string> = new Map();
const listeners = new Set<() => void>();

function publish(next: ReadonlyMap<string, string>) {
  skipped = next;
  for (const listener of listeners) listener();
}

export function reportSkipped(files: Iterable<readonly [path: string, reason: string]>) {
  publish(new Map([...skipped, ...files]));
}

export function clearSkipped() {
  publish(new Map());
}

export function skippedFiles(): ReadonlyMap<string, string> {
  return skipped;
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function useSkipped(): ReadonlyMap<string, string> {
  return useSyncExternalStore(subscribe, skippedFiles);
}
