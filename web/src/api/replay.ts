// Applies an event again after each response that it has overtaken.
//
// The node may have answered a request before the change that an event reports. Without a replay, that response would
// hide the change, and nothing would correct it.

import type { Query, QueryClient } from "@tanstack/react-query";

/** The queries that events write to. Events make the others refetch, which restarts all but their first request. */
const PATCHED: readonly unknown[] = ["video", "videos", "markers", "proxies", "jobs"];

const canHideEvent = ({ queryKey, state }: Query): boolean =>
  state.data === undefined || PATCHED.includes(queryKey[0]);

/** Runs an event's handler now, and again after the requests that are in flight. */
export function runAndReplay(client: QueryClient, handler: () => void): void {
  const inFlight = client.getQueryCache().findAll({ fetchStatus: "fetching", predicate: canHideEvent });
  // The callbacks of a promise run in order, so the latest event comes last. A failed request hides nothing.
  for (const { promise } of inFlight) promise?.then(handler).catch(() => undefined);
  handler();
}
