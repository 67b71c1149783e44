// Rates videos with the keys 0 to 5. The code that saves a rating is loaded on demand.

import type { QueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { loadChunk } from "../../app/chunks";

/** Pure: the top row counts by position, because French and Czech keyboards have digits only with Shift. */
export function ratingOfKey({
  key,
  code,
  shiftKey,
}: Pick<KeyboardEvent, "key" | "code" | "shiftKey">): number | null {
  const digit = /^Digit(\d)$/.exec(code)?.[1] ?? key;
  return !shiftKey && /^[0-5]$/.test(digit) ? Number(digit) : null;
}

/** Returns whether the key is a rating. */
export function rateByKey(event: KeyboardEvent, client: QueryClient, videos: readonly Video[]): boolean {
  const rating = ratingOfKey(event);
  if (rating !== null)
    void loadChunk(() => import("./rate")).then(({ rate }) => rate(client, videos, rating));
  return rating !== null;
}
