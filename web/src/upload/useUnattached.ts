// The subtitle files that have no video.

import { useQuery } from "@tanstack/react-query";
import { request } from "../api/client";
import type { Body, Page } from "../api/types";

/** A file is attached without an event when its video arrives. */
const POLL_MS = 5000;

export function useUnattached(enabled = true) {
  return useQuery({
    queryKey: ["subtitle-files"],
    queryFn: ({ signal }) => request<Page<Body<"UnattachedSubtitles">>>("GET", "/subtitle-files", { signal }),
    refetchInterval: POLL_MS,
    staleTime: 0,
    enabled,
  });
}
