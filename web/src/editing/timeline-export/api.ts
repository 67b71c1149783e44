// Exports subclips and comments for an NLE.

import { encode, send } from "../../api/client";
import type { ExportFormat } from "../../api/types";
import { exportName } from "./names";

/** A document for edit software. */
export interface Exported {
  name: string | null;
  blob: Blob;
  /** What the format could not hold, in full sentences. */
  remarks: string;
}

/** Further query parameters of an export. */
export type ExportParams = Record<string, string>;

/** Exports the subclips and markers of a video for edit software. */
export function exportVideo(id: string, format: ExportFormat, params: ExportParams = {}): Promise<Exported> {
  return exported(`/videos/${encode(id)}/export`, format, params);
}

/** Exports a string-out as a timeline. */
export function exportStringout(id: string, format: ExportFormat, params: ExportParams): Promise<Exported> {
  return exported(`/stringouts/${encode(id)}/export`, format, params);
}

/** Limit of the API for one file. */
export const EXPORT_VIDEOS_MAX = 100;

/** Exports the subclips and markers of several videos as one file. */
export function exportVideos(ids: readonly string[], format: ExportFormat): Promise<Exported> {
  return exported("/export", format, { videos: ids.join(",") });
}

async function exported(path: string, format: ExportFormat, query: ExportParams) {
  // Excel recognises UTF-8 by the mark only.
  const bom = format === "csv" ? { bom: "true" } : {};
  const file = await attached(await send("GET", path, { format, ...bom, ...query }, {}));
  return { ...file, name: file.name && exportName(file.name, format) };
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
