// Pure: who can change a comment or reply, and who sees a new reply. The node enforces the permissions.

import type { Marker } from "../../api/types";

type Authored = Pick<Marker, "guest" | "author_id">;

export interface CommentUser {
  /** `null` without sign-in. */
  id: string | null;
  isManager: boolean;
}

const isAuthor = (user: CommentUser, { author_id }: Authored) => author_id !== null && author_id === user.id;

/** Only the author edits a text. If the author is unknown, managers can. */
export function canEditText(user: CommentUser, item: Authored): boolean {
  return isAuthor(user, item) || (user.isManager && !item.guest && item.author_id === null);
}

/** Whether the user can delete it, move it, or change its visibility. */
export function canModerate(user: CommentUser, item: Authored): boolean {
  return user.isManager || isAuthor(user, item);
}

/** Whether deleting the comment only removes its text, because other users have replied. */
export function keepsReplies(user: CommentUser, replies: readonly Authored[]): boolean {
  return !user.isManager && replies.some((reply) => !isAuthor(user, reply));
}

/** A reply is visible to guests by default if a guest has written in the thread. */
export function sharesReplyByDefault(
  thread: Pick<Marker, "shared" | "guest"> & { comments: readonly Authored[] },
): boolean {
  return thread.shared && (thread.guest || thread.comments.some(({ guest }) => guest));
}
