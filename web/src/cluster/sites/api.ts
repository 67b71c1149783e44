// Queries for this node's connection to the other sites, and for the sites' links.

import { useQuery } from "@tanstack/react-query";
import { request } from "../../api/client";
import { usePolling } from "../../api/queries";
import type { ClusterConnection, Page, Site } from "../../api/types";
import { isNormal } from "./outage";

const OUTAGE_POLL_MS = 10_000;

function useConnectionQuery() {
  const polling = usePolling();
  return useQuery({
    queryKey: ["connection"],
    queryFn: ({ signal }) => request<ClusterConnection>("GET", "/connection", { signal }),
    staleTime: Infinity,
    retry: false,
    // A new event stream assumes the normal state, so it doesn't report an outage that ended before it opened.
    refetchInterval: ({ state }) => polling || (state.data && !isNormal(state.data) ? OUTAGE_POLL_MS : false),
  });
}

/** `undefined` until it is known. It comes from the initial data and the `connection` event. */
export function useClusterConnection(): ClusterConnection | undefined {
  return useConnectionQuery().data;
}

/** Whether the node responds, but has been disconnected for too long to serve users. */
export function useIsLockedOut(): boolean {
  const { data, isError, dataUpdatedAt } = useConnectionQuery();
  return !isError && Date.parse(data?.access_until ?? "") <= dataUpdatedAt;
}

export function useSites(refetchInterval: number | false = false) {
  return useQuery({
    queryKey: ["sites"],
    queryFn: ({ signal }) => request<Page<Site>>("GET", "/sites", { signal }),
    refetchInterval,
  });
}
