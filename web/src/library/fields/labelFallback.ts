// Saves fields on a cluster whose format level has no labels, where a name must be in lower case.

import { ApiError } from "../../api/client";
import type { Row } from "./change";

/** The errors with which such a cluster refuses a label. Older nodes return `bad_body`. */
const REFUSALS = ["bad_field", "bad_body", "format_level_too_low"];

/** Saves the rows as they were typed. If that is refused, it saves them with names in lower case. */
export async function withLabelFallback<R extends Row, T>(
  rows: readonly R[],
  save: (rows: readonly R[]) => Promise<T>,
): Promise<T> {
  try {
    return await save(rows);
  } catch (error) {
    const isRefused = error instanceof ApiError && REFUSALS.includes(error.code);
    if (!isRefused || rows.every(({ name }) => name === name.toLowerCase())) throw error;
    return save(rows.map((row) => ({ ...row, name: row.name.toLowerCase() })));
  }
}
