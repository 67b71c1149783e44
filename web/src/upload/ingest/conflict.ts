// Finds the shots that a dropped folder could overwrite or join by mistake, before anything is recorded or sent.
//
// A browser reveals only the folder's name, so only the user can tell `ep2/sh020` from a new render of `ep1/sh020`.

import type { UploadOptions } from "../project";
import type { Listing } from "./listing";
import { fetchPlan, type OnProgress, type Plan } from "./plan";

export async function conflictingShots(
  listing: Listing,
  options: UploadOptions,
  onProgress: OnProgress,
): Promise<Plan["shots"]> {
  if (listing.name === null || !options.findsSequences) return [];

  const plan = await fetchPlan("plan", listing, options, onProgress, ({ shots }) => shots.length === 0);
  return plan.shots.filter(({ replaced_frames, is_disjoint }) => replaced_frames > 0 || is_disjoint);
}
