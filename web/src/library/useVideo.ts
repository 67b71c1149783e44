// The query for one video.

import { useQuery } from "@tanstack/react-query";
import { usePolling } from "../api/queries";
import { fetchVideo } from "./api";

export function useVideo(id: string) {
  return useQuery({ ...videoQuery(id), refetchInterval: usePolling() });
}

export function videoQuery(id: string) {
  return {
    queryKey: ["video", id],
    queryFn: ({ signal }: { signal: AbortSignal }) => fetchVideo(id, signal),
  };
}
