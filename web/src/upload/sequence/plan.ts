// Finds or creates a sequence on the node, and plans the packs for the frames that it lacks.

import { encode, request } from "../../api/client";
import type { Body, Page } from "../../api/types";
import { hashOf } from "../queue/duplicates";
import type { FoundSequence } from "./find";
import { batches, totalSize } from "./pack";

type FrameFile = Body<"FrameFile">;

/** The largest page that the API allows. */
const PAGE_SIZE = 10_000;

export interface Plan {
  video: string;
  /** The frames of each pack that is still to be sent. */
  packs: File[][];
  /** Size of the frames that the node has. */
  storedBytes: number;
  /** Whether the node has other content for some of the frame numbers. */
  replaces: boolean;
}

/** Comparing frames takes a while, so `onProgress` is called after each. */
export async function planUpload(
  sequence: FoundSequence,
  onProgress: () => void,
  project?: string | null,
): Promise<Plan> {
  const { pattern, folder, frames } = sequence;
  const { video, is_new } = await request<Body<"OpenedSequence">>("POST", "/sequences", {
    body: { pattern, folder, ...(project && { project }) },
  });
  const stored = is_new ? new Map<number, FrameFile>() : await storedFrames(video);
  const unsent: File[] = [];
  const same: File[] = [];
  let replaces = false;
  for (const { file, number } of frames) {
    const old = stored.get(number);
    const isSame = old?.size_bytes === file.size && old.blake3 === (await hashOf(file).hash);
    (isSame ? same : unsent).push(file);
    replaces ||= old !== undefined && !isSame;
    if (old) onProgress();
  }
  return { video, packs: batches(unsent), storedBytes: totalSize(same), replaces };
}

async function storedFrames(video: string): Promise<Map<number, FrameFile>> {
  const frames = new Map<number, FrameFile>();
  let cursor: string | null = null;
  do {
    const page: Page<FrameFile> = await request("GET", `/videos/${encode(video)}/frames`, {
      query: { limit: PAGE_SIZE, cursor },
    });
    for (const frame of page.items) frames.set(frame.number, frame);
    cursor = page.next_cursor;
  } while (cursor !== null);
  return frames;
}
