// The query for one video.

import { useQuery } from "@tanstack/react-query";
import { usePolling } from "../api/queries";
import { RECHECK_MS } from "../api/useRecheck";
import { canStall } from "../render/waiting";
import { fetchVideo } from "./api";

export function useVideo(id: string) {
  const polling = usePolling();
  return useQuery({
    ...videoQuery(id),
    // Each event restarts the timer, so this polls only while the video is not progressing.
    refetchInterval: ({ state }) => (state.data && canStall(state.data) ? RECHECK_MS : polling),
  });
}

export function videoQuery(id: string) {
  return {
    queryKey: ["video", id],
    queryFn: ({ signal }: { signal: AbortSignal }) => fetchVideo(id, signal),
  };
}
