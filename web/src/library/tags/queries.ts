// Queries for tags, bins and markers.

import { useQuery } from "@tanstack/react-query";
import { fetchFacets, listMarkers } from "../../review/comments/api";
import { usePolling } from "../../api/queries";

export function useFacets(enabled = true) {
  return useQuery({
    queryKey: ["facets"],
    queryFn: ({ signal }) => fetchFacets(signal),
    refetchInterval: usePolling(),
    enabled,
  });
}

export function useMarkers(video: string) {
  return useQuery({
    queryKey: ["markers", video],
    queryFn: ({ signal }) => listMarkers(video, signal),
    refetchInterval: usePolling(),
  });
}
