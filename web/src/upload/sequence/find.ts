// Finds the image sequences among dropped or chosen files. One `File` then stands for all frames of a sequence.

import { fetchLevel } from "../../cluster/api";
import { append, groupNames } from "./names";

/** The format level that introduced sequences. */
const SEQUENCE_LEVEL = 3;
/** The folders that cameras create. */
const CARD_PATH =
  /(^|\/)(dcim|avchd|bpav|m4root|mp_root|pana_grp|pxroot|xdroot|contents\/(video|clips\d+)|[^/]+\.rd[mc])\//i;

export interface FoundSequence {
  folder: string;
  pattern: string;
  /** In ascending order. */
  frames: readonly { file: File; number: number }[];
}

type Located = readonly [path: string, file: File];

/** The user's choice on the upload page. */
export const grouping = { isOn: true };

const sequences = new WeakMap<File, FoundSequence>();

export const sequenceOf = (file: File) => sequences.get(file) ?? null;

/** The dropped folder that a path is in; empty for a file that was dropped by itself. */
export const rootOf = (path: string) => path.slice(0, Math.max(0, path.indexOf("/")));

/** Pure: the sequences outside camera cards. */
export function sequencesIn(files: readonly Located[]): FoundSequence[] {
  const cards = new Set(files.filter(([path]) => CARD_PATH.test(path)).map(([path]) => rootOf(path)));
  const folders = new Map<string, [name: string, file: File][]>();
  for (const [path, file] of files) {
    const at = path.lastIndexOf("/");
    if (!cards.has(rootOf(path))) append(folders, path.slice(0, Math.max(0, at)), [path.slice(at + 1), file]);
  }
  return [...folders].flatMap(([folder, named]) => {
    const byName = new Map(named);
    // Loose files, such as search results, can have the same name. Their frames would replace each other.
    if (byName.size < named.length) return [];
    return groupNames(folder, byName.keys()).map(({ pattern, frames }) => ({
      folder,
      pattern,
      frames: frames.flatMap(({ name, number }) => {
        const file = byName.get(name);
        return file ? { file, number } : [];
      }),
    }));
  });
}

/** Returns one file for each sequence, the paths of their frames, and all other files. */
export async function separateSequences(files: readonly Located[]) {
  const candidates = grouping.isOn ? sequencesIn(files) : [];
  const found = candidates.length > 0 && (await hasSequenceLevel()) ? candidates : [];
  const frames = new Set(found.flatMap((sequence) => sequence.frames.map(({ file }) => file)));
  return {
    sequences: found.map(fileFor),
    framePaths: files.filter(([, file]) => frames.has(file)).map(([path]) => path),
    others: files.filter(([, file]) => !frames.has(file)),
  };
}

/** If the level is unknown, the upload is tried: it can report an error and be retried, unlike thousands of stills. */
function hasSequenceLevel(): Promise<boolean> {
  return fetchLevel().then(
    ({ level }) => level >= SEQUENCE_LEVEL,
    (error: { status?: number }) => error.status !== 404,
  );
}

function fileFor(sequence: FoundSequence): File {
  const files = sequence.frames.map(({ file }) => file);
  const lastModified = files.reduce((newest, file) => Math.max(newest, file.lastModified), 0);
  const file = new File(files, sequence.pattern, { lastModified });
  sequences.set(file, sequence);
  return file;
}
