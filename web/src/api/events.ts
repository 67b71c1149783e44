// Applies changes to the query cache. The event stream (`stream.ts`) and the user's own changes share these functions.

import { inOrder } from "../review/comments/order";
import type { QueryClient, QueryKey } from "@tanstack/react-query";
import { matches, type VideoFilter } from "../library/search/filter";
import { shifted, type Infinite } from "./pagination";
import type { Bin, Clip, Marker, Page, EditProxy, Video } from "./types";

/** Replaces an item by its id. Returns `null` if no page contains it. */
export function replaced<T extends { id: string }>(data: Infinite<T>, item: T): Infinite<T> | null {
  let found = false;
  const pages = data.pages.map((page) => {
    const at = page.items.findIndex((old) => old.id === item.id);
    if (at < 0) return page;
    found = true;
    return { ...page, items: page.items.with(at, item) };
  });
  return found ? { ...data, pages } : null;
}

export function removed<T extends { id: string }>(data: Infinite<T>, id: string): Infinite<T> {
  const at = data.pages.findIndex((page) => page.items.some((item) => item.id === id));
  if (at < 0) return data;
  return {
    pageParams: shifted(data.pageParams, data.pageParams[at] ?? null, -1),
    pages: data.pages.map((page) => ({
      ...page,
      items: page.items.filter((item) => item.id !== id),
      total: Math.max(0, page.total - 1),
    })),
  };
}

/**
 * Updates a list after a video was created or changed. Returns `null` if its new position is unknown: then the
 * list must be refetched, which is too slow to do for every event. `folderPath` is the path of `in_folder`.
 */
export function withVideo(
  data: Infinite<Video>,
  filter: VideoFilter,
  video: Video,
  bins: readonly Bin[] = [],
  folderPath?: string,
): Infinite<Video> | null {
  if (filter.in_folder && folderPath === undefined) return null;
  const isInFolder = !filter.in_folder || !folderPath || `${video.folder_path}/`.startsWith(`${folderPath}/`);
  const { sort } = filter;
  const old = data.pages.flatMap((page) => page.items).find(({ id }) => id === video.id);
  const isMatch = isInFolder && matches(video, filter, bins, old !== undefined);
  // Only the API knows which version of a stack is the newest match.
  const isRestacked = old?.version !== video.version || old?.versions !== video.versions;
  if (video.versions > 1 && !filter.versions && (isMatch ? isRestacked : old)) return null;
  if (old && !isMatch) return removed(data, video.id);
  if (!isMatch) return data;
  if (old) {
    const isMoved =
      (sort.endsWith("filename") && old.filename !== video.filename) ||
      (sort.endsWith("timecode") && old.start_timecode !== video.start_timecode) ||
      (sort.endsWith("recorded_at") && old.recorded_at !== video.recorded_at) ||
      (sort.endsWith("size") && old.size_bytes !== video.size_bytes) ||
      (sort.endsWith("duration") && old.duration_frames !== video.duration_frames);
    // Only search results have `matches`.
    return isMoved ? null : replaced(data, { ...old, ...video });
  }
  const first = data.pages[0]?.items[0];
  if (sort !== "-created_at" || (first && first.created_at > video.created_at)) return null;
  return {
    pageParams: shifted(data.pageParams, null, 1),
    pages: data.pages.map((page, index) => ({
      ...page,
      items: index === 0 ? [video, ...page.items] : page.items,
      total: page.total + 1,
    })),
  };
}

/** The items that events have reported as deleted, and not as restored. A late response must not add them again. */
export const reportedDeleted = new Set<string>();

/** Replaces or appends a subclip. The order comes with the video's own event. */
export function withClip(video: Video, clip: Clip): Video {
  if (reportedDeleted.has(clip.id)) return video;
  const clips = video.clips ?? [];
  const at = clips.findIndex(({ id }) => id === clip.id);
  return { ...video, clips: at < 0 ? [...clips, clip] : clips.with(at, clip) };
}

/**
 * Whether an event has changed an item between two reads of a cached list. The response to a request that was sent in
 * between must then be dropped: it can be older than the event, and its own event follows if it isn't.
 */
export function hasChanged<T extends { id: string }>(
  id: string,
  before: readonly T[] = [],
  now: readonly T[] = [],
) {
  const isItem = (item: T) => item.id === id;
  return before.find(isItem) !== now.find(isItem);
}

/** Caches the response to a request that has just been sent to create or change a subclip. */
export async function cacheClip<T extends Clip | undefined>(
  client: QueryClient,
  video: string,
  response: Promise<T>,
): Promise<T> {
  const cached = () => client.getQueryData<Video>(["video", video])?.clips;
  const before = cached();
  const clip = await response;
  if (clip && !hasChanged(clip.id, before, cached()))
    changeVideo(client, video, (old) => withClip(old, clip));
  return clip;
}

export function withoutClip(video: Video, id: string): Video {
  return { ...video, clips: (video.clips ?? []).filter((clip) => clip.id !== id) };
}

/** Changes a video in all cached queries. */
export function changeVideo(client: QueryClient, id: string, change: (video: Video) => Video) {
  client.setQueryData<Video>(["video", id], (video) => video && change(video));
  for (const [key, data] of client.getQueriesData<Infinite<Video>>({ queryKey: ["videos"] })) {
    const old = data?.pages.flatMap((page) => page.items).find((video) => video.id === id);
    const next = data && old && replaced(data, change(old));
    if (next) patch(client, key, next);
  }
}

/** Changes the markers of a video, if they are cached. */
export function changeMarkers(client: QueryClient, video: string, change: (markers: Marker[]) => Marker[]) {
  client.setQueryData<Page<Marker>>(["markers", video], (page) => {
    if (!page) return page;
    const items = change(page.items);
    return { ...page, items, total: items.length };
  });
}

/** Changes the edit proxies of a video, if they are cached. */
export function changeProxies(
  client: QueryClient,
  video: string,
  change: (proxies: EditProxy[]) => EditProxy[],
) {
  client.setQueryData<Page<EditProxy>>(["proxies", video], (page) => {
    if (!page) return page;
    const items = change(page.items);
    return { ...page, items, total: items.length };
  });
}

/** Replaces or appends an edit proxy: the API lists the oldest first. */
export function withProxy(proxies: readonly EditProxy[], proxy: EditProxy): EditProxy[] {
  if (reportedDeleted.has(proxy.id)) return [...proxies];
  const at = proxies.findIndex(({ id }) => id === proxy.id);
  return at < 0 ? [...proxies, proxy] : proxies.with(at, proxy);
}

/** Inserts or replaces a marker. Markers are sorted as in the API. */
export function withMarker(markers: readonly Marker[], marker: Marker): Marker[] {
  const others = markers.filter(({ id }) => id !== marker.id);
  return reportedDeleted.has(marker.id) ? others : inOrder([...others, marker]);
}

/** Adds the response to a new comment or reply, unless its event came first: a later one may have followed. */
export function withPosted(markers: Marker[], posted: Marker): Marker[] {
  const known = markers.find(({ id }) => id === posted.id)?.comments;
  const hasAll = known && posted.comments.every(({ id }) => known.some((reply) => reply.id === id));
  return hasAll ? markers : withMarker(markers, posted);
}

/** Writes to the cache, but keeps an invalidated query invalidated, unlike `setQueryData`. */
export function patch(client: QueryClient, queryKey: QueryKey, data: unknown) {
  const isInvalidated = client.getQueryState(queryKey)?.isInvalidated ?? false;
  client.setQueryData(queryKey, data);
  if (isInvalidated) void client.invalidateQueries({ queryKey, exact: true, refetchType: "none" });
}
