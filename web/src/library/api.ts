// Requests for videos and their downloads.

import { BASE, encode, request, send } from "../api/client";
import { at } from "../api/endpoint";
import { downloadPosted } from "../lib/download";
import type { ArchiveSummary, DownloadList, RenderAgain, RenderedAgain, Video } from "../api/types";

export function fetchVideo(id: string, signal?: AbortSignal) {
  return request<Video>("GET", `/videos/${encode(id)}`, { signal });
}

/**
 * Renders a finished video again. `missing` renders only the files that the origin lacks, and `all_renditions` the
 * renditions that a lazy video has only on demand.
 */
export function renderVideo(id: string, body: RenderAgain) {
  return request<RenderedAgain>("POST", `/videos/${encode(id)}/render`, { body });
}

export function originalUrl(id: string): string {
  return `${BASE}/videos/${encode(id)}/original`;
}

/** All files of a card, or of one of its folders, in one ZIP archive. */
export function cardArchiveUrl(card: string, folder: string | null = null): string {
  return `${BASE}/cards/${encode(card)}/archive${folder ? `?folder=${encode(folder)}` : ""}`;
}

/** Downloads the files of many videos as one ZIP archive, and returns what it has. */
export async function downloadArchive(
  ids: readonly string[],
  media: "originals" | "proxies",
  name: string,
  preset?: string,
): Promise<ArchiveSummary> {
  const fields = { videos: ids.join(","), media, name, ...(preset ? { preset } : {}) };
  // First, since a refused download would say nothing on the page.
  const body = new URLSearchParams({ ...fields, summary: "true" });
  const response = await send("POST", "/archive", {}, { body });
  const summary = (await response.json()) as ArchiveSummary;
  downloadPosted(at(`${BASE}/archive`), fields);
  return summary;
}

/** The originals of many videos, with the paths that they have in a ZIP archive. */
export async function listOriginals(ids: readonly string[]): Promise<DownloadList> {
  const body = new URLSearchParams({ videos: ids.join(",") });
  const list = (await (await send("POST", "/downloads", {}, { body })).json()) as DownloadList;
  return { ...list, files: list.files.map((file) => ({ ...file, url: file.url.replace("/api/v1", BASE) })) };
}

/** Asks the cluster to render the piece with this frame next. Only a hint, so errors are ignored. */
export function prioritiseFrame(id: string, frame: number) {
  request<void>("POST", `/videos/${encode(id)}/want`, { body: { frame } }).catch(() => undefined);
}

export function renameVideo(id: string, filename: string) {
  return request<Video>("PATCH", `/videos/${encode(id)}`, { body: { filename } });
}
