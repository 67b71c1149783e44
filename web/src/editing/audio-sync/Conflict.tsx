// The reason why a match is doubtful, such as a different recording date.

import type { SyncedSound } from "../../api/types";

export function Conflict({ item: { conflict } }: { item: SyncedSound }) {
  return conflict ? <span className="warn">{conflict}</span> : null;
}
