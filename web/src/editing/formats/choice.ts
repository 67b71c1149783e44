// Pure: the choice of a format for a subclip's file, as a form holds it and as the API takes it.

import type { Clip, ClipMode, OutputChoice, OutputFormat } from "../../api/types";

/** Identifies a choice. It is also the value of its option in a select field. */
export type FormatKey = "original" | ClipMode | `preset:${string}`;

/** The fields that select a format in a request. */
export type FormatParams = { original_quality: true } | { mode: ClipMode } | { preset: string };

type Chosen = Pick<OutputChoice, "original_quality" | "mode" | "preset">;

/** The key of a choice or a subclip. A subclip always has a `mode`, which the other two fields override. */
export function keyOf({ original_quality, mode, preset }: Chosen): FormatKey {
  if (original_quality) return "original";
  return preset ? `preset:${preset}` : (mode ?? "smart");
}

export function paramsOf(key: FormatKey): FormatParams {
  if (key === "original") return { original_quality: true };
  return key.startsWith("preset:") ? { preset: key.slice("preset:".length) } : { mode: key as ClipMode };
}

export function findChoice(choices: readonly OutputChoice[], key: FormatKey): OutputChoice | undefined {
  return choices.find((choice) => keyOf(choice) === key);
}

/** The first available of original quality, `smart` and `encode`. Only the last never copies frames. */
export function defaultKey(choices: readonly OutputChoice[]): FormatKey {
  const isAvailable = (key: FormatKey) =>
    choices.some((choice) => keyOf(choice) === key && !choice.unavailable);
  return (["original", "smart"] as const).find(isAvailable) ?? "encode";
}

/** A subclip that was saved without a file shows `smart`, which no user chose. */
export function hasChosenFormat(subclip: Chosen & Pick<Clip, "status">): boolean {
  return subclip.status !== "virtual" || keyOf(subclip) !== "smart";
}

/** The warnings other than that of `format`, which is shown with the format. */
export function otherWarnings(
  warnings: readonly string[] | undefined,
  format: OutputFormat | null,
): string[] {
  return (warnings ?? []).filter((warning) => warning !== format?.warning);
}
