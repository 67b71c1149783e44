// Finds an unfinished upload of the same file, started by another browser or by the command line.

import { UPLOADS_URL } from "../../api/client";
import type { Video } from "../../api/types";
import { fetchVideo } from "../../library/api";
import { readResponse } from "../../lib/basePath";

/** An item of `GET /api/v1/uploads`. */
interface OpenUpload {
  video_id: string;
  offset_bytes: number;
  is_active: boolean;
  url: string;
  /** Whether this node stores the received bytes. */
  is_here: boolean;
}

/** Compared at the start of the file and before the offset, to rule out other files early. The whole hash decides. */
const COMPARED_BYTES = 64 * 1024;

/** The URL of an unfinished, inactive upload of `file` that `isSuitable` accepts; `null` if there is none. */
export async function findResumable(
  file: File,
  isSuitable: (url: string, video: Video) => boolean,
): Promise<string | null> {
  try {
    const query = new URLSearchParams({ filename: file.name, size_bytes: String(file.size) });
    const response = await fetch(`${UPLOADS_URL}?${query}`);
    if (!response.ok) return null;
    const { items } = (await readResponse(response)) as { items: OpenUpload[] };
    const idle = items.filter(({ is_active }) => !is_active);
    const here = idle.filter(({ offset_bytes, is_here }) => is_here && offset_bytes > 0);
    here.sort((a, b) => b.offset_bytes - a.offset_bytes);
    // If the node of an upload is offline, a request for the offset moves the upload here.
    const away = idle.filter(({ is_here }) => !is_here);
    for (const open of [...here, ...away]) {
      if (!isSuitable(open.url, await fetchVideo(open.video_id))) continue;
      const offset = open.is_here ? open.offset_bytes : await offsetOf(open.url);
      if (offset === null || (open.is_here && offset === 0)) continue;
      const last = Math.max(0, offset - COMPARED_BYTES);
      const isMatch =
        offset === 0 ||
        ((await isSame(file, open.url, 0, offset)) && (await isSame(file, open.url, last, offset)));
      if (isMatch) return new URL(open.url, location.href).href;
    }
  } catch {
    // Optional: otherwise, the upload starts from the beginning.
  }
  return null;
}

async function offsetOf(url: string): Promise<number | null> {
  const response = await fetch(url, { method: "HEAD", headers: { "Tus-Resumable": "1.0.0" } });
  const offset = response.ok ? Number(response.headers.get("Upload-Offset") ?? NaN) : NaN;
  return Number.isFinite(offset) ? offset : null;
}

async function isSame(file: File, url: string, start: number, limit: number): Promise<boolean> {
  const end = Math.min(start + COMPARED_BYTES, limit);
  const response = await fetch(url, { headers: { Range: `bytes=${start}-${end - 1}` } });
  if (response.status !== 206) return false;
  const there = new Uint8Array(await response.arrayBuffer());
  const here = new Uint8Array(await file.slice(start, end).arrayBuffer());
  return there.length === here.length && there.every((byte, at) => byte === here[at]);
}
