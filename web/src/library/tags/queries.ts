// The query for tags, bins and saved searches.

import { useQuery } from "@tanstack/react-query";
import { fetchFacets } from "./api";
import { usePolling } from "../../api/queries";

export function useFacets(enabled = true) {
  return useQuery({
    queryKey: ["facets"],
    queryFn: ({ signal }) => fetchFacets(signal),
    refetchInterval: usePolling(),
    enabled,
  });
}
