// Queries and changes of the inbox.

import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { Body, Page } from "../../api/types";
import { author } from "../comments/author";

export type InboxItem = Body<"InboxItem">;
export type InboxChange = Partial<Body<"InboxChange">>;

export const VIEWS = ["all", "unread", "mentions"] as const;
export type View = (typeof VIEWS)[number];

function list(view: View, limit: number, cursor: string | null, signal: AbortSignal) {
  // The node uses `author` only if the cluster has no users.
  const query = {
    unread: view === "unread",
    mentions: view === "mentions",
    approvals: true,
    author: author(),
    limit,
    cursor,
  };
  return request<Page<InboxItem>>("GET", "/inbox", { query, signal });
}

// No event reports what the user has read in another tab or browser, so both queries refetch on focus.

export function useInbox(view: View) {
  return useInfiniteQuery({
    queryKey: ["inbox", view],
    queryFn: ({ pageParam, signal }) => list(view, 50, pageParam, signal),
    initialPageParam: null as string | null,
    getNextPageParam: (last) => last.next_cursor,
    staleTime: 0,
    refetchOnMount: true,
    refetchInterval: usePolling(),
  });
}

/** The number of unread items, and the newest of them. */
export function useUnread(): Page<InboxItem> | undefined {
  return useQuery({
    queryKey: ["inbox", "count"],
    queryFn: ({ signal }) => list("unread", 1, null, signal),
    staleTime: 0,
    refetchInterval: usePolling() && 30_000,
  }).data;
}

export function markInbox(change: InboxChange): Promise<void> {
  return request("PATCH", "/inbox", { body: { ...change, author: author() }, keepalive: true });
}
