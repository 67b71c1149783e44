// Folders are uploaded as cards, and each file keeps its path.

import { ApiError, request } from "../api/client";
import type { components } from "../api/generated";
import { hashOf } from "./queue/duplicates";
import { fetchCard } from "../library/originals/api";
import { assignProject, uploadTarget } from "./project";
import type { Phase } from "./session";
import type { CardFile, Video } from "../api/types";

/** Bytes that are sampled at each end of a file, as the API prescribes. */
const SAMPLE_BYTES = 32 * 1024;
/** A BLAKE3 hash that matches no content. */
const UNREADABLE_HASH = "0".repeat(64);

/** The place of a file on a card. */
export interface Place {
  /** Identifies the card. */
  key: string;
  name: string;
  /** Relative to the folder. */
  path: string;
  /** Whether the card already has this recording. */
  isStored?: boolean;
  /** Id of the card, if the node has identified it. */
  id?: string | undefined;
  /** Number of files that the card must have. If it is unknown, the card is never safe to erase. */
  files?: number | undefined;
  /** The card's project. Without it, the node uses the user's default project. */
  project?: string | undefined;
}

/**
 * Adds an existing video, or with `null` an empty file, to a card. Returns whether it succeeded. `blake3` is the hash of
 * the file in the folder; if the video has another, the card is unsafe until the file is uploaded.
 */
export function addToCard(
  { key, name, path, files, project }: Place,
  video: string | null,
  blake3?: string,
): Promise<boolean> {
  return request<unknown>("POST", "/cards", {
    body: { key, name, path, video, files, blake3, project },
  }).then(
    () => true,
    () => false,
  );
}

type Expected = readonly [path: string, file: File, blake3: string | null];

/** Lists files in a card's manifest. Older clusters have no manifests, and rely on the file count. */
async function addToManifest(key: string, project: string | undefined, listed: readonly Expected[]) {
  const files = listed.map(([path, { size, lastModified }, blake3]) => ({
    path,
    size_bytes: size,
    modified_ms: lastModified,
    blake3,
  }));
  await request<unknown>("POST", "/cards/manifest", { body: { key, project, files } }).catch(() => undefined);
}

/** Reports the whole hash of a recording that has matched its card by samples. It then replaces a faulty copy. */
export async function expectRecording(file: File, blake3: string | null) {
  const place = placeOf(file);
  if (place?.isStored && blake3) await addToManifest(place.key, place.project, [[place.path, file, blake3]]);
}

/** Adds an uploaded file to its card. */
export async function addUpload(file: File, place: Place, id: string) {
  if (place.isStored) {
    const video = await request<Video>("GET", `/videos/${id}`).catch(() => null);
    await expectRecording(file, video?.blake3 ?? (await hashOf(file).hash));
  }
  await addToCard(place, id);
}

interface FileInfo {
  size: number;
  lastModified: number;
}

const places = new WeakMap<File, Place>();

/**
 * Pure: the places of files, from paths that start with the name of the folder. Their key, made of the name and the
 * oldest file, is used only if the node cannot identify the card by its content.
 */
export function placesOf(files: readonly (readonly [path: string, file: FileInfo])[]): (Place | null)[] {
  const oldest = new Map<string, readonly [path: string, file: FileInfo]>();
  const split = files.map(([path]) => {
    const at = path.indexOf("/");
    return at > 0 ? { name: path.slice(0, at), path: path.slice(at + 1) } : null;
  });
  files.forEach(([, file], index) => {
    const place = split[index];
    if (!place) return;
    const known = oldest.get(place.name);
    if (!known || isOlder([place.path, file], known)) oldest.set(place.name, [place.path, file]);
  });
  return split.map((place) => {
    const known = place && oldest.get(place.name);
    if (!known) return null;
    const [path, { size, lastModified }] = known;
    return { ...place, key: `${place.name}/${path} ${size} ${lastModified}` };
  });
}

function isOlder(
  [path, file]: readonly [string, FileInfo],
  [knownPath, known]: readonly [string, FileInfo],
): boolean {
  if (file.lastModified !== known.lastModified) return file.lastModified < known.lastModified;
  return path < knownPath;
}

/** Identifies the card of each folder, and remembers the places of its files until they are uploaded. */
export async function rememberPlaces(
  files: readonly (readonly [path: string, file: File])[],
  skipped: readonly string[],
) {
  const { project } = uploadTarget;
  assignProject(
    files.map(([, file]) => file),
    project,
  );
  const cards = new Map<string, [Place, File][]>();
  placesOf(files).forEach((place, index) => {
    const file = files[index]?.[1];
    if (!place || !file) return;
    if (!cards.has(place.name)) cards.set(place.name, []);
    cards.get(place.name)?.push([place, file]);
  });
  for (const [name, onCard] of cards) {
    const match = await matchCard(name, onCard, project).catch(() => null);
    const stored = new Set(match?.stored_paths);
    const contents = match && (await filesOnCard(match.id));
    const earlier = contents && [...contents.parts, ...contents.sidecars];
    const paths = [...onCard.map(([{ path }]) => path), ...(earlier ?? []).map(({ path }) => path)];
    const count = earlier ? fileCount(name, paths, skipped) : undefined;
    const card = { id: match?.id, files: count, project: project ?? undefined };
    if (match && contents) {
      const local = new Map(onCard.map(([{ path }, file]) => [path, file]));
      // Stills and audio files are recordings too.
      for (const path of stored) local.delete(path);
      // Hashing recordings takes too long here, so each is listed when its upload starts.
      for (const { path, blake3 } of contents.parts) if (blake3) local.delete(path);
      const changed = await changedFiles(contents.sidecars, local);
      const hashes = new Map(contents.sidecars.map(({ path, blake3 }) => [path, blake3]));
      for (const { path, hash } of changed) hashes.set(path, hash);
      const listed = [...local].map(([path, file]): Expected => [path, file, hashes.get(path) ?? null]);
      await addToManifest(match.key, card.project, listed);
      for (const { path, id, hash } of changed)
        await addToCard({ ...card, key: match.key, name, path }, id, hash);
    }
    // Sends the new count at once, so that a card with more footage is no longer shown as safe to erase.
    const known = earlier?.find(({ id, is_lost }) => id !== null && !is_lost);
    if (match && known) await addToCard({ ...card, key: match.key, name, path: known.path }, known.id);
    for (const [place, file] of onCard) {
      places.set(file, { ...place, ...card, key: match?.key ?? place.key, isStored: stored.has(place.path) });
    }
  }
}

/** Checks again whether the card has this recording, because an earlier version may have arrived since. */
export async function refreshPlace(file: File): Promise<void> {
  const place = placeOf(file);
  if (!place || place.isStored) return;

  const match = await matchCard(place.name, [[place, file]], place.project ?? null).catch(() => null);
  const isStored = match?.key === place.key && match.stored_paths.includes(place.path);
  places.set(file, { ...place, isStored });
}

/** Pure: skipped files count too, so that their card doesn't become safe to erase. Their paths start with its name. */
export function fileCount(name: string, paths: readonly string[], skipped: readonly string[]): number {
  return new Set(paths).size + skipped.filter((path) => path.startsWith(`${name}/`)).length;
}

/** The stored files that the card wrongly takes for current or for outdated, with their hashes in the folder. */
async function changedFiles(stored: readonly CardFile[], local: ReadonlyMap<string, File>) {
  const changed: { path: string; id: string | null; hash: string }[] = [];
  for (const { path, id, blake3, is_outdated } of stored) {
    const file = local.get(path);
    // A file without an ID is empty on the card, and one without a hash is still uploading.
    if (!file || (id ? !blake3 : file.size === 0)) continue;
    // An unreadable file may have changed.
    const hash = (await hashOf(file).hash) ?? UNREADABLE_HASH;
    if (is_outdated || hash !== blake3) changed.push({ path, id: id ?? null, hash });
  }
  return changed;
}

/**
 * The files from earlier uploads of a card; `null` if they can't be loaded. Cameras rewrite `sidecars`, which include
 * index files, but not the `parts` of recordings.
 */
async function filesOnCard(id: string): Promise<{ parts: CardFile[]; sidecars: CardFile[] } | null> {
  try {
    const { recordings, others } = await fetchCard(id);
    return {
      parts: recordings.flatMap(({ parts }) => parts),
      sidecars: [...recordings.flatMap(({ sidecars }) => sidecars), ...others],
    };
  } catch (error) {
    return error instanceof ApiError && error.status === 404 ? { parts: [], sidecars: [] } : null;
  }
}

/** Pure: the cards of a list of uploads. */
export function cardsOf(uploads: readonly (readonly [Place | null, Phase])[]) {
  const cards = new Map<string, { id: string; name: string; isUploaded: boolean }>();
  for (const [place, phase] of uploads) {
    if (!place?.id) continue;
    const isUploaded = (phase === "done" || phase === "known") && cards.get(place.id)?.isUploaded !== false;
    cards.set(place.id, { id: place.id, name: place.name, isUploaded });
  }
  return [...cards.values()];
}

async function matchCard(name: string, onCard: readonly [Place, File][], project: string | null) {
  const files: components["schemas"]["ManifestFile"][] = [];
  for (const [{ path }, file] of onCard) {
    if (file.size === 0) continue;
    const sample = await hashOf(new Blob([file.slice(0, SAMPLE_BYTES), file.slice(-SAMPLE_BYTES)])).hash;
    // A file that cannot be read is reported when its upload fails.
    if (sample !== null) files.push({ path, size_bytes: file.size, sample });
  }
  if (files.length === 0) return null;
  return request<components["schemas"]["CardMatch"]>("POST", "/cards/match", {
    body: { name, files, ...(project && { project }) },
  });
}

export function placeOf(file: File): Place | null {
  return places.get(file) ?? null;
}
