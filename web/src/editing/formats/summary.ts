// Pure: what one choice of a format means for several subclips.

import type { OutputChoice, OutputFormat } from "../../api/types";
import { defaultKey, findChoice, keyOf, type FormatKey } from "./choice";

/** A subclip that is about to be rendered. */
export interface Planned {
  video: string;
  choices: readonly OutputChoice[];
  /** The format of the file that it already has. */
  existing: FormatKey | null;
}

/** The subclips for which a choice has the same result. */
export interface Outcome {
  /** The video of each subclip. */
  videos: string[];
  format: OutputFormat | null;
  /** Why these subclips can't be rendered in the format. */
  unavailable: string | null;
}

/** Lists each choice once. It is available if it is for any of the subclips. */
export function mergeChoices(planned: readonly Planned[]): OutputChoice[] {
  const merged = new Map<FormatKey, OutputChoice>();
  for (const choice of planned.flatMap(({ choices }) => choices)) {
    const known = merged.get(keyOf(choice));
    if (!known || (known.unavailable && !choice.unavailable)) merged.set(keyOf(choice), choice);
  }
  return [...merged.values()];
}

/** The format that a video with these choices gets when the user chooses `key`. */
export function resolveKey(choices: readonly OutputChoice[], key: FormatKey): FormatKey {
  return key === "original" ? defaultKey(choices) : key;
}

/** Errors and losses come first. */
export function outcomesOf(planned: readonly Planned[], key: FormatKey): Outcome[] {
  const outcomes = new Map<string, Outcome>();
  for (const { video, choices } of planned) {
    const { format = null, unavailable = null } = findChoice(choices, resolveKey(choices, key)) ?? {};
    const id = JSON.stringify([format?.description, format?.warning, unavailable]);
    const outcome = outcomes.get(id) ?? { videos: [], format, unavailable };
    outcome.videos.push(video);
    outcomes.set(id, outcome);
  }
  const hasProblem = ({ format, unavailable }: Outcome) => Number(Boolean(unavailable ?? format?.warning));
  return [...outcomes.values()].sort((a, b) => hasProblem(b) - hasProblem(a));
}

/** The distinct reasons why subclips don't get original quality. */
export function fallbacksOf(planned: readonly Planned[], key: FormatKey): string[] {
  if (key !== "original") return [];
  return [...new Set(planned.flatMap(({ choices }) => findChoice(choices, key)?.unavailable ?? []))];
}

/** The number of existing files that have another format. */
export function countReplaced(planned: readonly Planned[], key: FormatKey): number {
  return planned.filter(({ choices, existing }) => {
    const resolved = resolveKey(choices, key);
    return existing && existing !== resolved && !findChoice(choices, resolved)?.unavailable;
  }).length;
}
