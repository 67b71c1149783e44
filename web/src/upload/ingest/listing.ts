// Lists dropped and chosen files. The node decides which of them are uploaded.

export interface Listing {
  /** The folder's name; `null` for files that were chosen one by one. */
  name: string | null;
  /** All paths are relative to the folder. */
  files: (readonly [path: string, file: File])[];
  unreadable: string[];
  emptyFolders: string[];
  /** Whether the files are known to come from several folders, so that they can't be frames of one shot. */
  isMixed: boolean;
}

function emptyListing(name: string | null): Listing {
  return { name, files: [], unreadable: [], emptyFolders: [], isMixed: false };
}

/** Files such as search results can share a name. Those go into separate listings, because paths must be unique. */
export function listFiles(files: readonly File[]): Listing[] {
  const listings: Listing[] = [];
  const counts = new Map<string, number>();
  for (const file of files) {
    const index = counts.get(file.name) ?? 0;
    counts.set(file.name, index + 1);
    if (index === listings.length) listings.push(emptyListing(null));
    listings[index]?.files.push([file.name, file]);
  }
  return listings.map((listing) => ({ ...listing, isMixed: listings.length > 1 }));
}

/** Lists the folders that were chosen in the file dialog, which omits empty subfolders. */
export function listChosenFolders(files: readonly File[]): Listing[] {
  const listings = new Map<string, Listing>();
  for (const file of files) {
    const [name = "", ...names] = file.webkitRelativePath.split("/");
    const listing = listings.get(name) ?? emptyListing(name || null);
    listing.files.push([names.join("/") || file.name, file]);
    listings.set(name, listing);
  }
  for (const listing of listings.values()) listing.files.sort(([a], [b]) => (a < b ? -1 : 1));
  return [...listings.values()];
}

/** Lists a dropped folder, sorted by name within each subfolder. It fails if the folder itself can't be read. */
export async function listFolder(folder: FileSystemDirectoryEntry): Promise<Listing> {
  const listing = emptyListing(folder.name);
  await collect(folder, "", listing);
  return listing;
}

async function collect(folder: FileSystemDirectoryEntry, folderPath: string, listing: Listing) {
  const entries = await readAll(folder.createReader());
  if (entries.length === 0 && folderPath) listing.emptyFolders.push(folderPath);

  for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = folderPath ? `${folderPath}/${entry.name}` : entry.name;
    try {
      if (entry.isFile) listing.files.push([path, await toFile(entry as FileSystemFileEntry)]);
      else await collect(entry as FileSystemDirectoryEntry, path, listing);
    } catch {
      listing.unreadable.push(path);
    }
  }
}

/** Turns `sh020` into `sh020 (2)`, and that into `sh020 (3)`. */
export function nextName(name: string): string {
  return name.replace(/(?: \((\d{1,3})\))?$/, (_, number = "1") => ` (${Number(number) + 1})`);
}

export function toFile(entry: FileSystemFileEntry): Promise<File> {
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
