// Computes BLAKE3 hashes of files in a worker, so that the page stays responsive.

import { blake3 } from "@noble/hashes/blake3.js";

const CHUNK_BYTES = 4 * 1024 * 1024;

export interface HashRequest {
  id: number;
  file: Blob;
}

export interface HashResult {
  id: number;
  /** `null` if the file could not be read. */
  hash: string | null;
}

addEventListener("message", ({ data }: MessageEvent<HashRequest>) => {
  const { id, file } = data;
  void hashOf(file).then(
    (hash) => postMessage({ id, hash } satisfies HashResult),
    () => postMessage({ id, hash: null } satisfies HashResult),
  );
});

async function hashOf(file: Blob): Promise<string> {
  const hasher = blake3.create({});
  for (let at = 0; at < file.size; at += CHUNK_BYTES) {
    hasher.update(new Uint8Array(await file.slice(at, at + CHUNK_BYTES).arrayBuffer()));
  }
  return Array.from(hasher.digest(), (byte) => byte.toString(16).padStart(2, "0")).join("");
}
