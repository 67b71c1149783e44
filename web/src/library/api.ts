// Requests for one video and its subclips, and exports.

import { BASE, encode, request, send } from "../api/client";
import { at } from "../api/endpoint";
import { downloadPosted } from "../lib/download";
import type { ArchiveSummary, Clip, ClipMode, ExportFormat, RenderedAgain, Video } from "../api/types";

export function fetchVideo(id: string, signal?: AbortSignal) {
  return request<Video>("GET", `/videos/${encode(id)}`, { signal });
}

/** Renders all renditions of a finished video again, or with `missing` only the files that the origin lacks. */
export function renderVideo(id: string, missing: boolean) {
  return request<RenderedAgain>("POST", `/videos/${encode(id)}/render`, { body: { missing } });
}

export function originalUrl(id: string): string {
  return `${BASE}/videos/${encode(id)}/original`;
}

/** All files of a card, in one ZIP archive. */
export function cardArchiveUrl(card: string): string {
  return `${BASE}/cards/${encode(card)}/archive`;
}

/** Downloads the files of many videos as one ZIP archive, and returns what it has. */
export async function downloadArchive(
  ids: readonly string[],
  media: "originals" | "proxies",
  name: string,
): Promise<ArchiveSummary> {
  const fields = { videos: ids.join(","), media, name };
  // First, since a refused download would say nothing on the page.
  const body = new URLSearchParams({ ...fields, summary: "true" });
  const response = await send("POST", "/archive", {}, { body });
  const summary = (await response.json()) as ArchiveSummary;
  downloadPosted(at(`${BASE}/archive`), fields);
  return summary;
}

/** Asks the cluster to render the piece with this frame next. Only a hint, so errors are ignored. */
export function prioritiseFrame(id: string, frame: number) {
  request<void>("POST", `/videos/${encode(id)}/want`, { body: { frame } }).catch(() => undefined);
}

/** `out_frame` is the first frame after the subclip. */
export interface NewClip {
  name: string;
  in_frame: number;
  out_frame: number;
  mode?: ClipMode;
  render?: boolean;
}

export function createClip(video: string, clip: NewClip) {
  return request<Clip>("POST", `/videos/${encode(video)}/clips`, { body: clip });
}

export function renameClip(id: string, name: string) {
  return request<Clip>("PATCH", `/clips/${encode(id)}`, { body: { name } });
}

export function trimClip(id: string, range: { in: number; out: number }) {
  return request<Clip>("PATCH", `/clips/${encode(id)}`, {
    body: { in_frame: range.in, out_frame: range.out },
  });
}

export function deleteClip(id: string, keepalive = false) {
  return request<void>("DELETE", `/clips/${encode(id)}`, { keepalive });
}

export function renderClip(id: string) {
  return request<Clip | undefined>("POST", `/clips/${encode(id)}/render`);
}

export function clipUrl(id: string): string {
  return `${BASE}/clips/${encode(id)}/download`;
}

/** A document for edit software. */
export interface Exported {
  name: string | null;
  blob: Blob;
  /** What the format could not hold, in full sentences. */
  remarks: string;
}

/** Exports the subclips and markers of a video for edit software. */
export function exportVideo(id: string, format: ExportFormat): Promise<Exported> {
  return exported(`/videos/${encode(id)}/export`, format);
}

/** Limit of the API for one file. */
export const EXPORT_VIDEOS_MAX = 100;

/** Exports the subclips and markers of several videos as one file. */
export function exportVideos(ids: readonly string[], format: ExportFormat): Promise<Exported> {
  return exported("/export", format, { videos: ids.join(",") });
}

async function exported(path: string, format: ExportFormat, query: Record<string, string> = {}) {
  // Excel recognises UTF-8 by the mark only.
  const bom = format === "csv" ? { bom: "true" } : {};
  return attached(await send("GET", path, { format, ...bom, ...query }, {}));
}

/** The document that a response contains. */
export async function attached(response: Response): Promise<Exported> {
  const { headers } = response;
  return {
    name: attachedName(headers.get("content-disposition")),
    blob: await response.blob(),
    remarks: decodeURIComponent(headers.get("reelmesh-remarks") ?? ""),
  };
}

/** The file name in a `Content-Disposition` header (RFC 6266). */
export function attachedName(header: string | null): string | null {
  const extended = /filename\*=utf-8''([^;\s]+)/i.exec(header ?? "")?.[1];
  try {
    if (extended) return decodeURIComponent(extended);
  } catch {
    // Malformed: fall back to the plain name.
  }
  return /filename="([^"]+)"/i.exec(header ?? "")?.[1] ?? null;
}
