// Uploads the small files of a card in batches, which saves two requests for each file.

import { send } from "../../api/client";
import type { Body } from "../../api/types";
import { hashOf } from "../queue/hash";
import { intakeOf, type OnProgress, type Plan, type Planned } from "./plan";

/** The limits of the API. */
const FILES_MAX = 128;
const BYTES_MAX = 8 * 1024 * 1024;
/** A batch can't resume, so a slower connection is better served by tus. */
const TIMEOUT_MS = 60_000;

/** Returns the video of each file that was stored. The caller uploads the others one by one. */
export async function sendBatches(plan: Plan, files: readonly Planned[], onProgress: OnProgress) {
  const stored = new Map<Planned, string>();
  for (const batch of divide(files)) {
    onProgress(stored.size, files.length);
    // If the cause persists, the upload of each file reports it.
    const videos = await sendBatch(plan, batch).catch(() => null);
    if (!videos?.some(Boolean)) break;

    for (const [index, planned] of batch.entries()) {
      const video = videos[index];
      if (video) stored.set(planned, video);
    }
  }
  return stored;
}

function divide(files: readonly Planned[]): Planned[][] {
  const batches: Planned[][] = [];
  let freeBytes = -1;
  for (const planned of files) {
    if (planned.file.size > freeBytes || batches.at(-1)?.length === FILES_MAX) {
      batches.push([]);
      freeBytes = BYTES_MAX;
    }
    batches.at(-1)?.push(planned);
    freeBytes -= planned.file.size;
  }
  return batches;
}

async function sendBatch(plan: Plan, batch: readonly Planned[]) {
  const files = await Promise.all(
    batch.map(async (planned) => ({
      path: planned.path,
      size_bytes: planned.file.size,
      blake3: await hashOf(planned.file),
      intake: intakeOf(plan, planned),
    })),
  );
  if (files.some(({ blake3 }) => blake3 === null)) return null;

  const head = JSON.stringify({ project: plan.project, card: plan.card, files });
  const init = {
    headers: { "content-type": "application/octet-stream" },
    body: new Blob([head, "\n", ...batch.map(({ file }) => file)]),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  const response = await send("POST", "/ingest/batch", {}, init);
  return ((await response.json()) as Body<"IngestBatchResult">).videos;
}
