// Requests for links that open videos without an account.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { NewShare, Page, Share, ShareChange, Stringout } from "../../api/types";
import { useLevel } from "../../cluster/queries";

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

/**
 * Whether the cluster's format level allows watermarks, MP4 downloads and restricted subclips. It is assumed to until
 * the level is known, so that a subclip is never shared without its restriction by accident.
 */
export function useHasOptions(): boolean {
  const { data } = useLevel();
  return (data?.level ?? 3) >= 3;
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
