// Finds duplicates: hashes a file with BLAKE3 and asks the node whether the library has it.
//
// Hashing is slower than a local network, but much faster than most internet connections. It therefore gets a short
// head start and then runs during the upload: duplicates are found before small files are sent, and early for large
// ones.

import { request } from "../../api/client";
import type { Page, Video } from "../../api/types";
import type { HashRequest, HashResult } from "./hash.worker";

/** Longest wait for the hash before the upload starts. */
const HEAD_START_MS = 1500;

export interface Duplicate {
  id: string;
  filename: string;
}

export interface Search {
  /** The video with the same content; `null` if there is none, or if the search failed. */
  found: Promise<Duplicate | null>;
  /** Resolves when the search or its head start is over, with the duplicate if one was found in time. */
  headStart: Promise<unknown>;
  stop: () => void;
}

let worker: Worker | null = null;
let lastId = 0;
const waiting = new Map<number, (hash: string | null) => void>();

function hashWorker(): Worker {
  if (worker) return worker;
  worker = new Worker(new URL("./hash.worker.ts", import.meta.url), { type: "module" });
  worker.onmessage = ({ data: { id, hash } }: MessageEvent<HashResult>) => {
    waiting.get(id)?.(hash);
    waiting.delete(id);
  };
  // Without the worker, files are uploaded without a search for duplicates.
  worker.onerror = () => {
    for (const resolve of waiting.values()) resolve(null);
    waiting.clear();
    worker = null;
  };
  return worker;
}

/** Starts hashing. The hash is `null` if the data cannot be read. */
export function hashOf(file: Blob): { id: number; hash: Promise<string | null> } {
  const id = ++lastId;
  const hash = new Promise<string | null>((resolve) => {
    waiting.set(id, resolve);
    hashWorker().postMessage({ id, file } satisfies HashRequest);
  });
  return { id, hash };
}

/** `onHash` finishes before the library is searched. */
export function findDuplicate(file: File, onHash: (hash: string) => Promise<void>): Search {
  const { id, hash } = hashOf(file);
  const found = hash
    .then((hash) => (hash === null ? null : onHash(hash).then(() => findVideo(hash))))
    .catch(() => null);
  return {
    found,
    headStart: Promise.race([found, new Promise((resolve) => setTimeout(resolve, HEAD_START_MS))]),
    stop: () => {
      waiting.get(id)?.(null);
      if (waiting.delete(id)) worker?.postMessage({ stop: id });
    },
  };
}

async function findVideo(blake3: string): Promise<Duplicate | null> {
  const { items } = await request<Page<Video>>("GET", "/videos", { query: { blake3 } });
  // Older nodes ignore this filter and return all videos.
  const same = items.filter((video) => video.blake3 === blake3);
  // The upload repairs a lost original.
  if (same.some(({ original }) => original?.state === "lost")) return null;
  const duplicate = same.find(({ status }) => status !== "failed");
  return duplicate ? { id: duplicate.id, filename: duplicate.filename } : null;
}
