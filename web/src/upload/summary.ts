// The progress of uploads for the rest of the page, without loading the upload code.

import { useSyncExternalStore } from "react";
import type { Listing } from "./ingest/listing";
import type { UploadOptions } from "./project";

/** Files to upload. */
export interface Source {
  listing: Listing;
  options: UploadOptions;
  /** Set once the user has chosen to update an existing folder: the sequences that need no further question. */
  replaces?: readonly (string | null)[];
  /** Called when the upload queue has the files. */
  onQueued?: () => void;
}

export interface UploadSummary {
  /** Number of active uploads. */
  active: number;
  /** Number of uploads in the list, also finished ones. */
  listed: number;
  /** Number of ingests, including those that are about to start. */
  ingests: number;
  /** Total progress, as in the upload panel. */
  permille: number;
}

let summary: UploadSummary = { active: 0, listed: 0, ingests: 0, permille: 0 };
let pending: Source[] = [];
const listeners = new Set<() => void>();

function emit() {
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function publishSummary(part: Partial<UploadSummary>) {
  const next = { ...summary, ...part };
  const isSame =
    next.active === summary.active &&
    next.listed === summary.listed &&
    next.ingests === summary.ingests &&
    next.permille === summary.permille;
  if (isSame) return;
  summary = next;
  emit();
}

export function useUploadSummary(): UploadSummary {
  return useSyncExternalStore(subscribe, () => summary);
}

/** Uploads files. They are kept here until the upload code is loaded, which the panel of the uploads does. */
export function uploadListings(listings: readonly Listing[], options: UploadOptions) {
  pending = [...pending, ...listings.map((listing) => ({ listing, options }))];
  publishSummary({ ingests: summary.ingests + listings.length });
}

/** Returns the sources from `uploadListings` and clears the list. */
export function takePendingSources(): Source[] {
  return pending.splice(0);
}

/** Calls `listener` when there may be pending sources. */
export function onPendingSources(listener: () => void): () => void {
  return subscribe(listener);
}
