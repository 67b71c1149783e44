// The requests before and after the packs of a planned shot.

import { ApiError, request } from "../../api/client";
import type { Body } from "../../api/types";
import type { Listing } from "../ingest/listing";
import { fetchPlan, intakeOf, type Plan, type Planned } from "../ingest/plan";
import type { UploadOptions } from "../project";
import { hashOf, UNREADABLE_HASH } from "../queue/hash";

export interface Shot extends Body<"PlannedShot"> {
  listing: Listing;
  options: UploadOptions;
  plan: Plan;
  /** All its listed frames, in ascending order. */
  frames: readonly Planned[];
  unsent: readonly File[];
  /** Whether the user has already agreed to replace frames of `video`. */
  canReplace: boolean;
  onWarning: (warning: string) => void;
}

/** Finds or creates the sequence. `replaces` is whether the user must first agree to replace some of its frames. */
export async function openShot(shot: Shot, onProgress: () => void) {
  const { pattern, folder, plan, options } = shot;
  // Not the plan's project: the node decides whether the shot follows an earlier one that was moved.
  const body = { pattern, folder, project: options.project, intake: intakeOf(plan, shot) };
  const { video, is_new } =
    shot.is_duplicate && shot.video
      ? { video: shot.video, is_new: false }
      : await request<Body<"OpenedSequence">>("POST", "/sequences", { body });
  if (shot.canReplace && video === shot.video) return { video, replaces: false };
  if (is_new || shot.replaced_frames > 0) return { video, replaces: !is_new };

  // Other frames may have arrived while the shot was queued.
  const files = shot.frames.map(({ path, file }) => [path, file] as const);
  const listing = { ...shot.listing, files, unreadable: [], emptyFolders: [] };
  const { shots } = await fetchPlan("plan", listing, options, onProgress);
  return { video, replaces: shots.some(({ replaced_frames }) => replaced_frames > 0) };
}

/** Has the node verify that it stores every frame. Until then, the shot's card isn't safe to erase. */
export async function confirmShot(shot: Shot, video: string, onProgress: () => void) {
  const { project, card } = shot.plan;
  if (!shot.needs_confirmation || !card) return;

  const frames: { number: number | null; blake3: string }[] = [];
  for (const { file, frame_number } of shot.frames) {
    frames.push({ number: frame_number, blake3: (await hashOf(file)) ?? UNREADABLE_HASH });
    onProgress();
  }

  try {
    await request("POST", "/ingest/confirm", {
      body: { project, card: card.key, path: shot.path, video, frames },
    });
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 409)) throw error;
    shot.onWarning(error.message);
  }
}
