// Sends one file to an upload link with tus, and resumes after every interruption.
// tus-js-client starts a new upload when a node answers 5xx, which would use up the link's limit twice.

import type { HashRequest, HashResult } from "../../upload/queue/hash.worker";
import { Refusal } from "../session";

const CHUNK_BYTES = 16 << 20;
/** A request without progress for this long is repeated. A connection can hang when a phone changes networks. */
const STALL_MS = 60_000;
const RETRY_MAX_MS = 10_000;

export interface Transfer {
  /** The upload's URL, once it has been created. */
  url: string | null;
  sentBytes: number;
  isReconnecting: boolean;
}

interface RequestOptions {
  headers?: Record<string, string | number>;
  body?: Blob;
  signal?: AbortSignal;
  onProgress?: (bytes: number) => void;
}

export function request(
  method: string,
  url: string,
  { headers, body, signal, onProgress }: RequestOptions = {},
) {
  return new Promise<XMLHttpRequest>((resolve, reject) => {
    signal?.throwIfAborted();
    const xhr = new XMLHttpRequest();
    const abort = () => xhr.abort();
    let stall = setTimeout(abort, STALL_MS);
    signal?.addEventListener("abort", abort);
    xhr.open(method, url);
    xhr.responseType = "json";
    for (const [name, value] of Object.entries({ "tus-resumable": "1.0.0", ...headers }))
      xhr.setRequestHeader(name, String(value));
    xhr.upload.onprogress = ({ loaded }) => {
      clearTimeout(stall);
      stall = setTimeout(abort, STALL_MS);
      onProgress?.(loaded);
    };
    xhr.onloadend = () => {
      clearTimeout(stall);
      signal?.removeEventListener("abort", abort);
      if (xhr.status >= 200 && xhr.status < 300) resolve(xhr);
      else reject(new Refusal(xhr.status, xhr.response?.code ?? "", ""));
    };
    xhr.send(body);
  });
}

const isTemporary = (status: number) => [0, 408, 409, 423, 429, 502, 503, 504].includes(status);
const offsetOf = (xhr: XMLHttpRequest) => Number(xhr.getResponseHeader("upload-offset"));

/**
 * Resolves when the node has the whole file. `resumeUrl` is the URL of an earlier attempt, whose data may have come
 * from a faulty copy. The node discards an upload that doesn't match the result of `hashing`.
 */
export async function sendFile(
  link: string,
  file: File,
  hashing: Promise<string | null>,
  resumeUrl: string | null,
  signal: AbortSignal,
  report: (change: Partial<Transfer>) => void,
): Promise<void> {
  let url = resumeUrl;
  let isHashSent = false;
  for (let failures = 0; ; failures += 1) {
    // Throws if the file can no longer be read, which a request would report as a network error.
    await file.slice(0, 1).arrayBuffer();
    signal.throwIfAborted();
    const isResumed = url !== null;
    try {
      let offset = url ? offsetOf(await request("HEAD", url, { signal })) : 0;
      // The earlier attempt is complete, but may have had another file.
      if (url === resumeUrl && offset >= file.size && !isHashSent) [url, offset] = [null, 0];
      url ??= await create(link, file);
      report({ url, sentBytes: offset, isReconnecting: false });
      while (offset < file.size) {
        const isLast = offset + CHUNK_BYTES >= file.size;
        const hash = isLast ? await hashing : null;
        if (isLast && !hash && url === resumeUrl) {
          // Nothing can verify the earlier data.
          await request("DELETE", url, { signal });
          return sendFile(link, file, hashing, null, signal, report);
        }
        isHashSent ||= hash !== null;
        const response = await request("PATCH", url, {
          headers: {
            "upload-offset": offset,
            "content-type": "application/offset+octet-stream",
            ...(hash && { "reelmesh-blake3": hash }),
          },
          body: file.slice(offset, offset + CHUNK_BYTES),
          signal,
          onProgress: (bytes) => report({ sentBytes: offset + bytes }),
        });
        offset = offsetOf(response);
        failures = 0;
      }
      return;
    } catch (error) {
      if (signal.aborted || !(error instanceof Refusal)) throw error;
      // The upload has expired, or the link has. A new upload tells which.
      if ((error.status === 404 || error.status === 410) && isResumed) url = null;
      else if (isTemporary(error.status)) {
        report({ isReconnecting: true });
        await new Promise((resolve) => setTimeout(resolve, Math.min(RETRY_MAX_MS, 500 * 2 ** failures)));
      } else throw error;
    }
  }
}

/** `null` if the file can't be hashed, or once `signal` is aborted. */
export async function hashOf(file: File, signal: AbortSignal): Promise<string | null> {
  const worker = new Worker(new URL("../../upload/queue/hash.worker.ts", import.meta.url), {
    type: "module",
  });
  return await new Promise<string | null>((resolve) => {
    signal.addEventListener("abort", () => resolve(null));
    worker.onmessage = ({ data }: MessageEvent<HashResult>) => resolve(data.hash);
    worker.onerror = () => resolve(null);
    worker.postMessage({ id: 0, file } satisfies HashRequest);
  }).finally(() => worker.terminate());
}

/** Can't be aborted, because cancelling the upload needs its URL. */
async function create(link: string, { name, size }: File): Promise<string> {
  const filename = btoa(String.fromCharCode(...new TextEncoder().encode(name)));
  const headers = { "upload-length": size, "upload-metadata": `filename ${filename}` };
  return (await request("POST", `${link}/uploads`, { headers })).getResponseHeader("location") ?? "";
}
