// Computes BLAKE3 hashes in a worker.

import type { HashRequest, HashResult } from "./hash.worker";

/** A hash that matches no content. */
export const UNREADABLE_HASH = "0".repeat(64);

const hashes = new WeakMap<Blob, string>();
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
  // Without the worker, no file matches a stored one, so all are uploaded.
  worker.onerror = () => {
    for (const resolve of waiting.values()) resolve(null);
    waiting.clear();
    worker = null;
  };
  return worker;
}

/** `null` if the data can't be read. The result is cached for this object, not for a file that is chosen again. */
export async function hashOf(file: Blob): Promise<string | null> {
  const known = hashes.get(file);
  if (known) return known;

  const id = ++lastId;
  const hash = await new Promise<string | null>((resolve) => {
    waiting.set(id, resolve);
    hashWorker().postMessage({ id, file } satisfies HashRequest);
  });
  if (hash) hashes.set(file, hash);
  return hash;
}
