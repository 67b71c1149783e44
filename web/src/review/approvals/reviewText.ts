// Pure: the approval status of a video.

import type { Awaited, Video } from "../../api/types";
import { APPROVAL_WORDS } from "../../ui/statusStrings";

/** Whether approval was requested, also through a review link, or the video has a decision or versions. */
export const isInReview = ({ review, versions }: Pick<Video, "review" | "versions">): boolean =>
  Boolean(review) || versions > 1;

/** Whether the reviewer stands for any guest of a link. Its name is then the link's title. */
export const isAnyGuest = ({ name, link }: Awaited): boolean => name === link;

/** `null` if there is no decision, and none is awaited. */
export function reviewText({ review, waits_for = [] }: Pick<Video, "review" | "waits_for">): string | null {
  if (!review) return null;
  if (review !== "waiting") return APPROVAL_WORDS[review] ?? review;
  const names = waits_for.flatMap((reviewer) => (isAnyGuest(reviewer) ? [] : reviewer.name));
  if (names.length === 0) return APPROVAL_WORDS.waitingForGuests;
  return APPROVAL_WORDS.waitingFor(
    names.length < waits_for.length ? [...names, APPROVAL_WORDS.guests] : names,
  );
}
