// In place of a list that could not be loaded.

import type { UseQueryResult } from "@tanstack/react-query";
import { ACCESS } from "../access/strings";
import { Failed } from "./states";

/** Nothing while there is something to show. */
export function LoadFailed({ query }: { query: Pick<UseQueryResult, "data" | "error" | "refetch"> }) {
  if (!query.error || query.data) return null;
  return <Failed what={ACCESS.loadFailed} error={query.error} onRetry={() => void query.refetch()} />;
}
