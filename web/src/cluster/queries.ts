// Queries for nodes and the format level.

import { useQuery } from "@tanstack/react-query";
import { usePolling } from "../api/queries";
import { fetchLevel, listAlerts, listLoadSamples, listNodes } from "./api";

export function useNodes() {
  const polling = usePolling();
  return useQuery({
    queryKey: ["nodes"],
    queryFn: ({ signal }) => listNodes(signal),
    // Also with events: load and free disk space change all the time.
    refetchInterval: polling || 10_000,
  });
}

/** The node takes a sample about every five minutes, without an event. */
export function useLoadHistory() {
  return useQuery({
    queryKey: ["load-history"],
    queryFn: ({ signal }) => listLoadSamples(signal),
    refetchInterval: 60_000,
  });
}

/** Only for administrators. Alerts have no events. */
export function useAlerts(enabled: boolean) {
  return useQuery({
    queryKey: ["alerts"],
    queryFn: ({ signal }) => listAlerts(signal),
    refetchInterval: 3000,
    retry: false,
    enabled,
  });
}

/** The cluster's format level. */
export function useLevel() {
  const polling = usePolling();
  return useQuery({
    queryKey: ["level"],
    queryFn: ({ signal }) => fetchLevel(signal),
    // Also with events: they do not say when a node has caught up.
    refetchInterval: polling || 10_000,
  });
}
