// Pure: joins a LUT, a grade and the source's colour into one string, which players and posters pass on as their look.

import type { ChosenLook, Grade, SourceColour } from "../../api/types";

/** `lut` is a curve, the hash of a LUT, or "off". Only a LUT depends on `source`. */
export function withGrade(lut: string, grade?: Grade | null, source?: SourceColour | null) {
  const parts = [grade, lut !== "off" && source].map((part) => (part ? JSON.stringify(part) : ""));
  return [lut, ...parts].join("~").replace(/~+$/, "");
}

/** The look that all users see; "off" if there is none. */
export const sharedLook = (chosen?: ChosenLook | null) =>
  withGrade(chosen?.look ?? "off", chosen?.grade, chosen?.source_colour);

/** The LUT of a look, and the JSON of its grade and of its source's colour if it has them. */
export const partsOf = (look: string) => look.split("~") as [lut: string, grade?: string, source?: string];
