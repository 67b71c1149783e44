// Polls for data that changes without an event, such as the reason why a video is waiting.

import { useEffect } from "react";

export const RECHECK_MS = 3000;

interface ListQuery {
  data?: { pages: readonly unknown[] } | undefined;
  refetch: (options: { cancelRefetch: boolean }) => unknown;
}

/**
 * Refetches a list while `isNeeded`, at one page per `RECHECK_MS` on average. `refetchInterval` can't do this, because
 * each event about another item restarts its timer.
 */
export function useRecheck({ data, refetch }: ListQuery, isNeeded: boolean) {
  const pages = data?.pages.length ?? 1;
  useEffect(() => {
    if (!isNeeded) return;
    const timer = setInterval(() => {
      if (document.visibilityState === "visible") void refetch({ cancelRefetch: false });
    }, RECHECK_MS * pages);
    return () => clearInterval(timer);
  }, [isNeeded, pages, refetch]);
}
