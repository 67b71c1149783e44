// Pure: selects the comments and replies to print.

import type { Marker } from "../../api/types";

export interface PrintOptions {
  withResolved: boolean;
  /** Leaves out internal comments, and internal replies to shared comments. */
  sharedOnly: boolean;
}

export function printedComments(
  all: readonly Marker[],
  { withResolved, sharedOnly }: PrintOptions,
): Marker[] {
  const isIncluded = ({ shared }: { shared: boolean }) => shared || !sharedOnly;
  return all
    .filter((comment) => isIncluded(comment) && (withResolved || comment.resolved_at === null))
    .map((comment) => ({ ...comment, comments: comment.comments.filter(isIncluded) }));
}
