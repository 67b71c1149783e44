// The query for the subclips of all videos.

import { useInfiniteQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { Body, Page } from "../../api/types";

export const SORTS = ["-created_at", "created_at", "name", "source"] as const;

export type Subclip = Body<"ListedClip"> & { id: string; name: string };

export function useSubclips(filter: Record<"q" | "project" | "sort", string>) {
  return useInfiniteQuery({
    queryKey: ["subclips", filter],
    queryFn: async ({ pageParam: cursor, signal }): Promise<Page<Subclip>> => {
      const query = { ...filter, cursor, limit: 200 };
      const page = await request<Page<Body<"ListedClip">>>("GET", "/clips", { query, signal });
      return {
        ...page,
        items: page.items.map((item) => ({ ...item, id: item.clip.id, name: item.clip.name })),
      };
    },
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    placeholderData: (old) => old,
    staleTime: 0,
    refetchOnMount: true,
    refetchInterval: usePolling(),
  });
}
