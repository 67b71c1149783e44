// Sends dropped and chosen files where they belong: timelines to their page, grades to their videos, and all others to
// the uploads.

import { openLists } from "../editing/timeline-import/lists";
import { isCutList } from "../editing/timeline-import/recognise";
import { navigate } from "../lib/router";
import { routePath } from "../lib/basePath";
import { listFiles, listFolder, nextName, toFile } from "./ingest/listing";
import { folderKey } from "./ingest/store";
import { uploadOptions, type UploadOptions } from "./project";
import { reportSkipped } from "./skipped";
import { UPLOAD } from "./strings";
import { uploadListings } from "./summary";

/** Final Cut Pro saves a folder with this ending, which macOS shows as one file. */
const BUNDLE = /\.fcpxmld$/i;
const LIST_IN_BUNDLE = "Info.fcpxml";

const isGrade = (file: File) => /\.(cdl|ccc?)$/i.test(file.name);

/** Files without folders. */
export async function takeFiles(all: readonly File[], options = uploadOptions(), isWholeDrop = true) {
  const files = all.filter((file) => !isGrade(file));
  const areLists = await Promise.all(files.map(isCutList));
  uploadListings(listFiles(files.filter((_, index) => !areLists[index])), options);

  const grades = all.filter(isGrade);
  // Only a file that comes alone is meant for the open video.
  const video = isWholeDrop && all.length === 1 ? openVideo() : null;
  showLists(files.filter((_, index) => areLists[index]));
  for (const file of grades)
    await (await import("../editing/grades/importGrades")).importGrades(file, video, options.project);
}

/** Drops are listed one at a time, so that a slow disk doesn't change their order. */
let lastDrop: Promise<unknown> = Promise.resolve();

/** Files and folders. Timelines and grades in a folder are uploaded with it. */
export function takeEntries(entries: readonly FileSystemEntry[], options = uploadOptions()) {
  const taken = lastDrop.then(() => listEntries(entries, options));
  lastDrop = Promise.allSettled([taken]);
  return taken;
}

async function listEntries(entries: readonly FileSystemEntry[], options: UploadOptions) {
  const isBundle = ({ name, isDirectory }: FileSystemEntry) => isDirectory && BUNDLE.test(name);
  const bundles = entries.filter(isBundle) as FileSystemDirectoryEntry[];
  const lists = await Promise.all(bundles.map(listIn));

  // Two folders of one drop are different folders, but the node tells them apart only by name.
  const taken = new Set<string>();
  const uploadFolder = async (folder: FileSystemDirectoryEntry) => {
    let { name } = folder;
    while (taken.has(folderKey(name))) name = nextName(name);
    taken.add(folderKey(name));
    uploadListings([{ ...(await listFolder(folder)), name }], options);
  };

  const files: File[] = [];
  for (const entry of entries.filter((entry) => !isBundle(entry))) {
    try {
      if (entry.isFile) files.push(await toFile(entry as FileSystemFileEntry));
      else await uploadFolder(entry as FileSystemDirectoryEntry);
    } catch {
      reportSkipped([[entry.name, UPLOAD.unreadable]]);
      // Without an upload there is no panel to list the skipped files.
      navigate("/upload");
    }
  }

  await takeFiles(files, options, false);
  showLists(lists.filter((list) => list !== null));
}

function openVideo(): string | null {
  const video = /^\/videos\/([^/]+)/.exec(routePath())?.[1];
  return video ? decodeURIComponent(video) : null;
}

function showLists(lists: readonly File[]) {
  if (lists.length === 0) return;
  openLists(lists, openVideo());
  navigate("/import");
}

/** The list with the name of its bundle. */
async function listIn(bundle: FileSystemDirectoryEntry): Promise<File | null> {
  const entry = await new Promise<FileSystemEntry | null>((resolve) =>
    bundle.getFile(LIST_IN_BUNDLE, {}, resolve, () => resolve(null)),
  );
  if (!entry?.isFile) return null;
  return new File([await toFile(entry as FileSystemFileEntry)], bundle.name);
}
