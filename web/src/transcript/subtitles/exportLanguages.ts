// Pure: the languages in which a string-out's transcript can be exported.

import type { PlayerSubtitles } from "../../api/types";
import { TRANSCRIPT as T } from "../strings";

type Choice = Pick<PlayerSubtitles, "label" | "language">;

/** The first choice is the default. It omits no item because of its language. */
export function exportLanguages(tracks: readonly Choice[]): Choice[] {
  const all = { label: T.allLanguages, language: null };
  if (tracks.length === 0) return [];
  if (tracks.length === 1) return [...tracks];
  return [all, ...tracks.filter(({ language }) => language && language !== "mul")];
}
