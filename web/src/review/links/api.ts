// Requests for links that open videos without an account.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { NewShare, Page, Share, ShareChange, Stringout } from "../../api/types";

export function useShares() {
  return useQuery({
    queryKey: ["shares"],
    queryFn: ({ signal }) => request<Page<Share>>("GET", "/shares", { signal }),
    refetchInterval: usePolling(),
  });
}

/** The string-outs that show frames of a video. */
export function useStringoutsWith(video: string | undefined) {
  return useQuery({
    queryKey: ["stringouts", "with", video],
    queryFn: ({ signal }) => request<Page<Stringout>>("GET", "/stringouts", { query: { video }, signal }),
    enabled: video !== undefined,
    staleTime: 0,
  });
}

export function createShare(share: NewShare) {
  return request<Share>("POST", "/shares", { body: share });
}

export function changeShare(id: string, change: ShareChange) {
  return request<Share>("PATCH", `/shares/${encode(id)}`, { body: change });
}

export function deleteShare(id: string, keepalive = false) {
  return request<void>("DELETE", `/shares/${encode(id)}`, { keepalive });
}
