// Requests and queries for worker pools.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { Node, Page, Pool, PoolChange } from "../../api/types";
import { RECHECK_MS } from "../../api/useRecheck";

export function usePools() {
  return useQuery({
    queryKey: ["pools"],
    queryFn: ({ signal }) => request<Page<Pool>>("GET", "/pools", { signal }),
    refetchInterval: usePolling(),
    // Only the Nodes page gets events about pools.
    staleTime: 0,
  });
}

/** Polls, because there are no events about individual pool workers. */
export function usePoolWorkers(pool: string) {
  return useQuery({
    queryKey: ["pool-workers", pool],
    queryFn: ({ signal }) => request<Page<Node>>("GET", `/pools/${encode(pool)}/workers`, { signal }),
    refetchInterval: RECHECK_MS,
    staleTime: 0,
  });
}

export function changePool(pool: string, change: PoolChange) {
  return request<Pool>("PATCH", `/pools/${encode(pool)}`, { body: change });
}

export function removePool(pool: string) {
  return request<void>("DELETE", `/pools/${encode(pool)}`);
}

export function revokePoolToken(pool: string, id: string) {
  return request<void>("DELETE", `/pools/${encode(pool)}/tokens/${encode(id)}`);
}
