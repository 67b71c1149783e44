// Restores or permanently deletes several items of the trash.

import { messageOf } from "../../lib/errors";

export interface TrashItem {
  id: string;
  project: string;
  kind: "video" | "comment" | "stringout" | "subclip";
}

/**
 * Runs `action` on one item after the other, and continues after an error, such as a deletion lock.
 *
 * Deleting a video permanently also deletes its comments, so these go first. Restoring needs the opposite order.
 */
export async function applyToAll(
  items: readonly TrashItem[],
  first: "videos" | "comments",
  action: (item: TrashItem) => Promise<unknown>,
) {
  const rank = ({ kind }: TrashItem) => Number((kind === "video") !== (first === "videos"));
  const done: string[] = [];
  const errors: string[] = [];
  for (const item of [...items].sort((a, b) => rank(a) - rank(b))) {
    try {
      await action(item);
      done.push(item.id);
    } catch (error) {
      errors.push(messageOf(error));
    }
  }
  return { done, errors };
}
