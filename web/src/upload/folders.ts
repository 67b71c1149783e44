// Collects the files of dropped and chosen folders, and reports those that are skipped.

import { rememberPlaces } from "./cards";
import { reportSkipped, type SkipReason } from "./skipped";

/** More files are probably a mistake, such as dropping a whole disk. */
export const FILES_MAX = 5000;

/** Names that operating systems create on removable media. The CLI has the same list. */
const SYSTEM_FILE =
  /^(\._.*|\.(ds_store|documentrevisions-v100|fseventsd|metadata_never_index|spotlight-v100|temporaryitems|trashes|volumeicon\.icns)|\$recycle\.bin|desktop\.ini|lost\+found|system volume information|thumbs\.db)$/i;

interface Found {
  files: [path: string, file: File][];
  skipped: Map<string, SkipReason>;
}

/** Whether the file or folder at `path` is uploaded. If not, notes the reason, except for system files. */
function admit(path: string, { files, skipped }: Found): boolean {
  const names = path.split("/");
  if (names.some((name) => SYSTEM_FILE.test(name))) return false;
  const hidden = names.findIndex((name) => name.startsWith("."));
  if (hidden >= 0) skipped.set(names.slice(0, hidden + 1).join("/"), "hidden");
  else if (files.length >= FILES_MAX) skipped.set(path, "tooMany");
  else return true;
  return false;
}

async function finish({ files, skipped }: Found): Promise<File[]> {
  reportSkipped(skipped);
  await rememberPlaces(files, [...skipped.keys()]);
  return files.map(([, file]) => file);
}

/** The files to upload of a folder that was chosen in the file dialog. */
export function filesOfChosen(chosen: readonly File[]): Promise<File[]> {
  const found: Found = { files: [], skipped: new Map() };
  for (const file of chosen) {
    if (admit(file.webkitRelativePath, found)) found.files.push([file.webkitRelativePath, file]);
  }
  return finish(found);
}

/** The files to upload of a drop, sorted by name within each folder. */
export async function filesOf(entries: readonly FileSystemEntry[]): Promise<File[]> {
  const found: Found = { files: [], skipped: new Map() };
  await collect(entries, "", found);
  return finish(found);
}

async function collect(entries: readonly FileSystemEntry[], folder: string, found: Found) {
  for (const entry of entries) {
    const path = folder + entry.name;
    if (!admit(path, found)) continue;
    try {
      if (entry.isFile) {
        found.files.push([path, await toFile(entry as FileSystemFileEntry)]);
      } else {
        const inside = await readAll((entry as FileSystemDirectoryEntry).createReader());
        inside.sort((a, b) => (a.name < b.name ? -1 : 1));
        await collect(inside, `${path}/`, found);
      }
    } catch {
      found.skipped.set(path, "unreadable");
    }
  }
}

function toFile(entry: FileSystemFileEntry): Promise<File> {
  return new Promise((resolve, reject) => entry.file(resolve, reject));
}

/** Browsers return at most 100 entries at a time, and an empty batch at the end. */
async function readAll(reader: FileSystemDirectoryReader): Promise<FileSystemEntry[]> {
  const found: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject),
    );
    if (batch.length === 0) return found;
    found.push(...batch);
  }
}
