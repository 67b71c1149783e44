// The ingests of this tab: one for each dropped folder, and one for the other files of a drop.

import { useSyncExternalStore } from "react";
import type { Me } from "../../api/types";
import { publishSummary, type Source } from "../summary";
import type { Plan } from "./plan";

export interface Ingest extends Source {
  key: number;
  /** At `queued`, the upload queue has all its files. */
  phase: "asking" | "working" | "queued" | "failed";
  /** The current step, or the error. */
  status: string;
  /** The projects to choose from; empty unless the user has been asked. */
  projects: Me["projects"];
  /** The shots that it would overwrite or join. It counts as failed until the user decides. */
  conflicts: Plan["shots"];
  /** Set once the node has planned it. */
  outline: { summary: string; destination: string; card: string | null; isCameraCard: boolean } | null;
  warnings: readonly string[];
  /** Number of sidecar files that were uploaded in batches. The queue doesn't list them. */
  sidecars: number;
}

let all: readonly Ingest[] = [];
let lastKey = 0;
const listeners = new Set<() => void>();

export const ingests = () => all;

export function useIngests(): readonly Ingest[] {
  return useSyncExternalStore(subscribe, ingests);
}

export const isBusy = ({ phase }: Ingest) => phase === "asking" || phase === "working";

/** Folders with the same key can be the same card. The slash sets it apart from file names. */
export const folderKey = (name: string) => `${name.trim().normalize().toLowerCase()}/`;

/** Whether a dropped folder with this name has files that the node may not know of yet. */
export function useHasPendingDrop(name: string | null): boolean {
  const isPending = ({ phase, listing }: Ingest) =>
    phase !== "queued" && name !== null && folderKey(listing.name ?? "") === folderKey(name);
  return useSyncExternalStore(subscribe, () => all.some(isPending));
}

export function addIngest(source: Source): Ingest {
  const ingest: Ingest = {
    ...source,
    key: ++lastKey,
    phase: "working",
    status: "",
    projects: [],
    conflicts: [],
    outline: null,
    warnings: [],
    sidecars: 0,
  };
  publish([...all, ingest]);
  return ingest;
}

export function changeIngest(key: number, part: Partial<Ingest>) {
  publish(all.map((ingest) => (ingest.key === key ? { ...ingest, ...part } : ingest)));
}

export function addWarning(key: number, warning: string) {
  const warnings = all.find((ingest) => ingest.key === key)?.warnings ?? [];
  changeIngest(key, { warnings: [...warnings, warning] });
}

/** A running ingest stops at its next step. Files that are already in the queue stay there. */
export function removeIngests(isRemoved: (ingest: Ingest) => boolean) {
  publish(all.filter((ingest) => !isRemoved(ingest)));
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function publish(next: readonly Ingest[]) {
  all = next;
  publishSummary({ ingests: all.length });
  for (const listener of listeners) listener();
}
