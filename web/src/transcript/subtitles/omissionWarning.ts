// Pure: the warning about items that are missing from a string-out's exported transcript.

import type { StringoutItem } from "../../api/types";
import { TRANSCRIPT as T } from "../strings";

const NAMED_FILES_MAX = 3;

/** `words` has the IDs of the items with words. Gaps and stills have no speech, so they don't count. */
export function omissionWarning(
  items: readonly StringoutItem[],
  words: ReadonlyMap<number, unknown>,
  languageName: string | null,
): string | null {
  const omitted = items.flatMap(({ id, source }) =>
    source && !source.hold_frames && !words.has(id) ? [source.filename] : [],
  );
  if (omitted.length === 0) return null;

  const files = [...new Set(omitted)];
  const named = files.length > NAMED_FILES_MAX ? [...files.slice(0, NAMED_FILES_MAX), "…"] : files;
  if (languageName) return T.omittedInLanguage(omitted.length, named.join(", "), languageName);
  return T.omitted(omitted.length, named.join(", "));
}
