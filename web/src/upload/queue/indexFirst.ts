// Sends the index of an MP4 or MOV file ahead, so that the node can show the video while the rest arrives. Cameras
// write it at the end of the file.

/** Of the upload protocol: a node verifies a file in chunks of this size. */
export const NODE_CHUNK_BYTES = 4 * 1024 * 1024;
/** Boxes in front of an index: a camera writes a handful. */
const BOXES_MAX = 64;
const HEADER_BYTES = 16;
/** A larger index takes too long to send it twice. */
const INDEX_MAX_BYTES = 32 * 1024 * 1024;
/** A slow connection gets by without. */
const PATIENCE_MS = 15_000;
const KNOWN_BOXES = ["ftyp", "mdat", "wide", "free", "skip", "pnot", "uuid"];

/** Where the index of `file` is; `null` if it has none. */
export async function findIndex(file: Blob): Promise<{ start: number; end: number } | null> {
  let at = 0;
  for (let count = 0; count < BOXES_MAX && at + 8 <= file.size; count += 1) {
    const bytes = await file.slice(at, at + HEADER_BYTES).arrayBuffer();
    const header = new DataView(bytes);
    const kind = String.fromCharCode(...new Uint8Array(bytes, 4, 4));
    let size = header.getUint32(0);
    if (size === 1 && header.byteLength === HEADER_BYTES) size = Number(header.getBigUint64(8));
    const end = size === 0 ? file.size : at + size;
    if (end < at + 8 || end > file.size) return null;
    if (kind === "moov") return { start: at, end };
    if (!KNOWN_BOXES.includes(kind)) return null;
    at = end;
  }
  return null;
}

/** The chunks with the index, if it does not come first anyway. */
export async function chunksAhead(file: Blob): Promise<number[]> {
  const index = await findIndex(file);
  if (!index || index.start < 2 * NODE_CHUNK_BYTES || index.end - index.start > INDEX_MAX_BYTES) return [];
  const first = Math.floor(index.start / NODE_CHUNK_BYTES);
  const last = Math.floor((index.end - 1) / NODE_CHUNK_BYTES);
  return Array.from({ length: last - first + 1 }, (_, number) => first + number);
}

/** Sends these chunks to the upload at `url`. They are sent again in their turn, so a failure does not matter. */
export async function sendAhead(url: string, file: Blob, headers: Record<string, string>) {
  try {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    for (const chunk of await chunksAhead(file)) {
      const start = chunk * NODE_CHUNK_BYTES;
      const response = await fetch(`${url}/chunks/${chunk}`, {
        method: "PUT",
        headers: {
          "Tus-Resumable": "1.0.0",
          "Content-Type": "application/offset+octet-stream",
          ...headers,
        },
        body: file.slice(start, start + NODE_CHUNK_BYTES),
        signal,
      });
      if (!response.ok) return;
    }
  } catch {
    // The video is shown later.
  }
}
