// The query for the comments on a video.

import { useQuery } from "@tanstack/react-query";
import { listMarkers } from "./api";
import { usePolling } from "../../api/queries";

export function useMarkers(video: string) {
  return useQuery({
    queryKey: ["markers", video],
    queryFn: ({ signal }) => listMarkers(video, signal),
    refetchInterval: usePolling(),
  });
}
