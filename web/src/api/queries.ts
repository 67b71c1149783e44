// The query of the library, and when queries refetch, poll and retry.

import { useMemo, useRef } from "react";
import { useInfiniteQuery, useQueryClient, type QueryKey } from "@tanstack/react-query";
import { ApiError, listVideos } from "./client";
import type { VideoFilter } from "../library/search/filter";
import { isLive, useConnection } from "./connection";
import { firstGap, nextParam, placed, type Infinite, type PageParam } from "./pagination";
import type { Page, Video } from "./types";

/** The first page fills a window and arrives fast. The others have the largest size that the API allows. */
export const FIRST_PAGE_SIZE = 60;
const PAGE_SIZE = 200;
const POLL_MS = 4000;

/** Beyond this, refetching page by page is slow. */
const REFETCHED_PAGES_MAX = 3;

/** Whether a query refetches when it is shown again. Long lists do so only without events, which keep them current. */
export function shouldRefetch(query: { state: { data: unknown } }): boolean {
  const pages = (query.state.data as { pages?: unknown[] } | undefined)?.pages?.length ?? 1;
  return !isLive() || pages <= REFETCHED_PAGES_MAX;
}

/** The polling interval while there are no events. */
export function usePolling(): number | false {
  const connection = useConnection();
  return connection === "lost" || connection === "silent" ? POLL_MS : false;
}

export function shouldRetry(count: number, error: Error): boolean {
  if (error instanceof ApiError && error.status >= 400 && error.status < 500) return false;
  return count < 2;
}

/** The videos that match `filter`, in its order. `hidden`: ids that are left out. */
export function useVideos(filter: VideoFilter, hidden: ReadonlySet<string>, enabled = true) {
  const polling = usePolling();
  const client = useQueryClient();
  const queryKey = ["videos", filter];
  /** The offset of a page to load that does not follow the others. */
  const jump = useRef<number | null>(null);
  const query = useInfiniteQuery<Page<Video>, Error, Infinite<Video>, QueryKey, PageParam>({
    enabled,
    queryKey,
    queryFn: ({ pageParam, signal }) =>
      listVideos(filter, pageParam === null ? FIRST_PAGE_SIZE : PAGE_SIZE, pageParam, signal),
    initialPageParam: null,
    getNextPageParam: (_, pages, __, params) => {
      const known = client.getQueryData<Infinite<Video>>(queryKey);
      return nextParam(pages, params, known?.pageParams[pages.length], jump.current);
    },
    placeholderData: (old) => old,
    // A refetch requests every loaded page.
    refetchInterval: ({ state }) => polling && polling * Math.max(1, state.data?.pages.length ?? 1),
  });
  const { data, isFetching, fetchNextPage } = query;
  const { items, total } = useMemo(() => placed(data, hidden), [data, hidden]);

  const loadPage = (index: number, loaded: readonly Video[]) => {
    const end = firstGap(loaded, 0, loaded.length) ?? loaded.length;
    jump.current = index >= end + PAGE_SIZE ? Math.floor(index / PAGE_SIZE) * PAGE_SIZE : null;
    return fetchNextPage().finally(() => {
      jump.current = null;
    });
  };
  const loadRange = async (from: number, to: number): Promise<readonly Video[] | null> => {
    let loaded = items;
    for (let gap = firstGap(loaded, from, to); gap !== null;) {
      const result = await loadPage(gap, loaded);
      if (result.isError) return null;
      loaded = placed(result.data, hidden).items;
      const next = firstGap(loaded, from, to);
      // The list has become shorter.
      if (next === gap) break;
      gap = next;
    }
    return loaded;
  };
  return {
    ...query,
    /** At their places, with gaps where nothing is loaded. */
    items,
    total,
    /** Loads the page with this place, unless a request is running. */
    load: (index: number) => {
      if (!isFetching) void loadPage(index, items);
    },
    /** Loads everything from one place to before another; `null` if that fails. */
    loadRange,
  };
}
