// The query for the comments on a video, and changes to them.

import { useQuery, useQueryClient } from "@tanstack/react-query";
import { changeMarkers, hasChanged, withMarker } from "../../api/events";
import type { Marker, Page } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { notify } from "../../ui/notify";
import { listMarkers } from "./api";
import { usePolling } from "../../api/queries";

export function useMarkers(video: string) {
  return useQuery({
    queryKey: ["markers", video],
    queryFn: ({ signal }) => listMarkers(video, signal),
    refetchInterval: usePolling(),
  });
}

/** Returns an optimistic update, which shows `next` at once, and `old` again if the node rejects the request. */
export function useMarkerUpdate() {
  const client = useQueryClient();
  const put = (marker: Marker) => changeMarkers(client, marker.video_id, (all) => withMarker(all, marker));
  return async (old: Marker, next: Marker, send: () => Promise<Marker>): Promise<boolean> => {
    put(next);
    const cached = () => client.getQueryData<Page<Marker>>(["markers", old.video_id])?.items;
    const before = cached();
    try {
      const saved = await send();
      if (!hasChanged(saved.id, before, cached())) put(saved);
      return true;
    } catch (error) {
      put(old);
      // Another user may have changed it.
      void client.invalidateQueries({ queryKey: ["markers", old.video_id] });
      notify(messageOf(error), { tone: "bad" });
      return false;
    }
  };
}
