// Pure: what all verdicts on a video come to, in words.

import type { Video } from "../../api/types";
import { APPROVAL_WORDS } from "../../ui/statusStrings";

/** `null` if nobody gave a verdict or is asked for one. */
export function reviewText({ review, waits_for = [] }: Pick<Video, "review" | "waits_for">): string | null {
  // Missing at a node that is not upgraded yet.
  if (!review) return null;
  if (review !== "waiting") return APPROVAL_WORDS[review];
  return APPROVAL_WORDS.waitingFor(waits_for.map(({ name }) => name));
}
