// Selects the review links that the share dialog lists as active.

import type { Share, ShareItem } from "../../api/types";

export const idsOf = (items: readonly ShareItem[]): string[] =>
  items.flatMap(({ video, newest_of, clip, bin }) => video ?? newest_of ?? clip ?? bin ?? []);

/** Whether a link is open and has either all of `ids` or one of the string-outs that contain them. */
export function isActiveFor(
  { is_open, items, stringouts = [] }: Pick<Share, "is_open" | "items" | "stringouts">,
  ids: readonly string[],
  containing: readonly { id: string }[],
): boolean {
  const shown = new Set([...idsOf(items), ...stringouts]);
  return is_open && (ids.every((id) => shown.has(id)) || containing.some(({ id }) => shown.has(id)));
}
