// Pure: the previous and next video in a list.

export interface Neighbours<V> {
  previous: V | null;
  next: V | null;
  /** Counted from 1; `null` if the video is not in the list. */
  position: number | null;
}

/**
 * `lastIndex` is where the video was before it left the list, for example because its status no longer matches: the walk
 * then goes on from there.
 */
export function neighboursOf<V extends { id: string }>(
  /** May have gaps. */
  videos: readonly V[],
  id: string,
  lastIndex: number | null,
): Neighbours<V> {
  const at = videos.findIndex((video) => video?.id === id);
  if (at >= 0) return { previous: videos[at - 1] ?? null, next: videos[at + 1] ?? null, position: at + 1 };
  if (lastIndex === null) return { previous: null, next: null, position: null };
  return { previous: videos[lastIndex - 1] ?? null, next: videos[lastIndex] ?? null, position: null };
}
