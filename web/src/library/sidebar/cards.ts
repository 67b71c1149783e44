// Pure: whether the camera cards in the facets are out of date.

import type { Facets, Video } from "../../api/types";

/** Empty unless a card has more of the `videos` than the facets say. Changes with each further video. */
export function cardsBehind(videos: readonly Video[], cards: Facets["cards"]): string {
  const counts = new Map<string, number>();
  for (const { card } of videos.flatMap((video) => video.cards))
    counts.set(card, (counts.get(card) ?? 0) + 1);
  const known = new Map(cards.map(({ id, videos }) => [id, videos]));
  return [...counts].filter(([id, count]) => count > (known.get(id) ?? 0)).join();
}
