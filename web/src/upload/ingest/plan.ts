// Asks the node what to do with each file of a listing, and supplies the samples and hashes that it needs.

import { request } from "../../api/client";
import type { components } from "../../api/generated";
import type { Body } from "../../api/types";
import type { UploadOptions } from "../project";
import { hashOf, UNREADABLE_HASH } from "../queue/hash";
import { UPLOAD } from "../strings";
import type { Listing } from "./listing";

export type Plan = Body<"IngestPlan">;

/** Bytes that are sampled at each end of a file, as the API prescribes. */
const SAMPLE_BYTES = 32 * 1024;
const ROUNDS_MAX = 6;
const ALL_BUT_SEQUENCES = "spans,takes,audio,subtitles,grades,checksums,documents,stills,duplicates";

/** Reports how many files have been handled. It throws to cancel the work. */
export type OnProgress = (done: number, all: number) => void;

/** Returns the final plan. The route `prepare` also records the listing on its card; `plan` changes nothing. */
export async function fetchPlan(
  route: "plan" | "prepare",
  listing: Listing,
  { project, into, findsSequences }: UploadOptions,
  onProgress: OnProgress,
  /** Accepts a plan that isn't final. */
  isEnough?: (plan: Plan) => boolean,
): Promise<Plan> {
  const files = listing.files.map(([path, file]): components["schemas"]["IngestFile"] => ({
    path,
    size_bytes: file.size,
    modified_ms: file.lastModified,
  }));
  const body = {
    project,
    listing: { name: listing.name, files, skipped: listing.unreadable, empty_folders: listing.emptyFolders },
    options: { detect: findsSequences && !listing.isMixed ? "all" : ALL_BUT_SEQUENCES, into },
  };

  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const plan = await request<Plan>("POST", `/ingest/${route}`, { body });
    if (plan.is_final || isEnough?.(plan)) return plan;

    const requested = [...plan.files.entries()].filter(
      ([, { action }]) => action === "sample" || action === "hash",
    );
    for (const [done, [index, { action }]] of requested.entries()) {
      const entry = files[index];
      const file = listing.files[index]?.[1];
      if (!entry || !file) continue;

      onProgress(done, requested.length);
      if (action === "hash") entry.blake3 = (await hashOf(file)) ?? UNREADABLE_HASH;
      else entry.sample = (await hashOf(sampleOf(file))) ?? UNREADABLE_HASH;
    }
    onProgress(requested.length, requested.length);
  }
  throw new Error(UPLOAD.noPlan);
}

const sampleOf = (file: File) => new Blob([file.slice(0, SAMPLE_BYTES), file.slice(-SAMPLE_BYTES)]);

/** Removes the unreadable entries that the node knows as system folders, such as `.Trashes`. */
export async function withoutSystemFolders(listing: Listing, options: UploadOptions): Promise<Listing> {
  if (listing.unreadable.length === 0) return listing;

  const files = listing.unreadable.map((path) => [path, new File([], path)] as const);
  const plan = await fetchPlan("plan", { ...listing, files, unreadable: [] }, options, () => undefined);
  return {
    ...listing,
    unreadable: listing.unreadable.filter((_, index) => plan.files[index]?.reason !== "system"),
  };
}

/** A file of a listing, with its part of the plan. */
export interface Planned extends Body<"PlannedFile"> {
  path: string;
  file: File;
}

export function plannedFiles(listing: Listing, plan: Plan): Planned[] {
  return listing.files.map(([path, file], index) => {
    const planned = plan.files[index];
    if (!planned) throw new Error(UPLOAD.noPlan);
    return { ...planned, path, file };
  });
}

export const intakeOf = (plan: Plan, { intake }: { intake: number | null }) =>
  intake === null ? undefined : plan.intakes[intake];

/** The tus metadata that says where a file goes. */
export function metadataOf(plan: Plan, planned: Planned): Record<string, string> {
  const { project, card } = plan;
  const intake = intakeOf(plan, planned);
  return {
    project,
    ...(intake && { intake: JSON.stringify(intake) }),
    ...(card && {
      card: card.key,
      cardName: card.name,
      cardFiles: String(card.files),
      cardPath: planned.path,
    }),
  };
}

/** Such as "3 cards, 12 shots, 40 files already in the project". */
export function describePlan({ camera_cards, shots, files }: Plan): string {
  const unsent = files.filter(({ action }) => action === "send" || action === "batch").length;
  const stored = files.filter(({ action }) => action === "stored").length;
  const changed = shots.reduce((sum, { replaced_frames }) => sum + replaced_frames, 0);
  const parts = [
    camera_cards.length > 0 && UPLOAD.cardCount(camera_cards.length),
    shots.length > 0 && UPLOAD.shotCount(shots.length),
    unsent > changed && UPLOAD.newCount(unsent - changed),
    changed > 0 && UPLOAD.changedCount(changed),
    stored > 0 && UPLOAD.storedCount(stored),
  ];
  return parts.filter(Boolean).join(", ") || UPLOAD.nothingNew;
}
