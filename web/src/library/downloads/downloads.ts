// Downloads the originals of many videos: one after another, or into a folder where the browser can write to one.

import type { Video } from "../../api/types";
import { attachedName } from "../../editing/timeline-export/api";
import { SELECTION } from "../selection/strings";
import { uniqueName } from "../actions/bulk";

/** Browsers drop downloads that begin at the same moment. */
const PAUSE_MS = 500;

/** Only in Chromium, and only on pages with TLS or on this machine. */
interface FolderPicker {
  showDirectoryPicker?: (options: { mode: "readwrite" }) => Promise<FileSystemDirectoryHandle>;
}

export const canDownloadFolder = () => "showDirectoryPicker" in window;

/** Pure: the card that all videos are on names their archive. */
export function archiveName(videos: readonly Pick<Video, "cards">[]): string {
  const [first, ...others] = new Set(videos.map(({ cards }) => cards?.[0]?.name));
  return first && others.length === 0 ? first : SELECTION.archive;
}

/** A name comes from outside: it must not lead out of the folder. */
function safePath(wished: string): string {
  return wished
    .split("/")
    .map((part) => part.replace(/[\\:*?"<>|]/g, "_").trim())
    .filter((part) => part !== "" && part !== "." && part !== "..")
    .join("/");
}

export async function downloadEach(urls: readonly { url: string; name: string }[]) {
  for (const { url, name } of urls) {
    const link = document.createElement("a");
    link.href = url;
    link.download = name;
    link.click();
    await new Promise((wake) => setTimeout(wake, PAUSE_MS));
  }
}

export interface Download {
  url: string;
  /** In the folder; `null` for the name that the node gives the file. */
  path: string | null;
  size_bytes: number;
}

/** Returns the number of files; `null` if no folder was chosen. Writes nothing if a different file has one of the names. */
export async function downloadInto(
  /** A function is called after the folder dialog, which must open right after the click. */
  list: readonly Download[] | (() => Promise<Download[]>),
  onProgress: (done: number) => void,
): Promise<number | null> {
  const picker = window as FolderPicker;
  const folder = await picker.showDirectoryPicker?.({ mode: "readwrite" }).catch(() => null);
  if (!folder) return null;
  const files = typeof list === "function" ? await list() : list;
  const taken: Record<string, true> = {};
  const missing: { url: string; place: string }[] = [];
  const conflicts: string[] = [];
  for (const { url, path, size_bytes } of files) {
    const place = uniqueName(safePath(path ?? (await nameAt(url)) ?? "") || "video", taken);
    taken[place] = true;
    const existing = await fileAt(folder, place);
    // The browser leaves an empty file if a download is interrupted.
    if (!existing?.size) missing.push({ url, place });
    else if (existing.size !== size_bytes || !(await hasContent(existing, await open(url, place))))
      conflicts.push(place);
  }
  if (conflicts.length > 0) throw new Error(SELECTION.conflicts(conflicts));
  for (const [index, { url, place }] of missing.entries()) {
    onProgress(files.length - missing.length + index);
    const body = await open(url, place);
    const file = await handleAt(folder, place, true);
    // Checked again: on a disk that ignores case, an earlier file of this download can have the name.
    if ((await file.getFile()).size > 0) throw new Error(SELECTION.exists(place));
    await body.pipeTo(await file.createWritable());
  }
  return files.length;
}

async function nameAt(url: string) {
  const response = await fetch(url);
  await response.body?.cancel();
  return attachedName(response.headers.get("content-disposition"));
}

async function open(url: string, place: string): Promise<ReadableStream<Uint8Array>> {
  const response = await fetch(url);
  if (!response.ok || !response.body) throw new Error(`${place}: ${response.status}`);
  return response.body;
}

async function handleAt(folder: FileSystemDirectoryHandle, place: string, create: boolean) {
  const parts = place.split("/");
  let into = folder;
  for (const part of parts.slice(0, -1)) into = await into.getDirectoryHandle(part, { create });
  return into.getFileHandle(parts.at(-1) ?? place, { create });
}

async function fileAt(folder: FileSystemDirectoryHandle, place: string): Promise<File | null> {
  try {
    return await (await handleAt(folder, place, false)).getFile();
  } catch (error) {
    if (error instanceof DOMException && error.name === "NotFoundError") return null;
    throw error;
  }
}

async function hasContent(file: Blob, content: ReadableStream<Uint8Array>): Promise<boolean> {
  const reader = content.getReader();
  for (let offset = 0; ;) {
    const { value } = await reader.read();
    if (!value) return offset === file.size;
    const own = new Uint8Array(await file.slice(offset, offset + value.length).arrayBuffer());
    if (!value.every((byte, index) => byte === own[index])) {
      await reader.cancel();
      return false;
    }
    offset += value.length;
  }
}
