// Pure: the order of comments in every list. It must agree with `sorted_markers` in the catalogue.

import type { Marker } from "../../api/types";

type Comment = Pick<Marker, "id" | "in_frame" | "created_at">;

/** By first frame, then by creation time. */
export function inOrder<Item extends Comment>(comments: readonly Item[]): Item[] {
  return [...comments].sort(
    (a, b) =>
      a.in_frame - b.in_frame ||
      Date.parse(a.created_at) - Date.parse(b.created_at) ||
      (a.id < b.id ? -1 : 1),
  );
}
