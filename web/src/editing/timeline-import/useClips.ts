// The subclips of many videos, kept current by events.

import { useEffect, useState } from "react";
import { QueryObserver, useQueryClient } from "@tanstack/react-query";
import { usePolling } from "../../api/queries";
import type { Clip } from "../../api/types";
import { videoQuery } from "../../library/useVideo";

/** Not `useQueries`, whose code would come with the first load of the page. */
export function useClips(videos: readonly string[]): readonly Clip[] {
  const client = useQueryClient();
  const refetchInterval = usePolling();
  const [clips, setClips] = useState<readonly Clip[]>([]);
  useEffect(() => {
    const observers = videos.map((id) => new QueryObserver(client, { ...videoQuery(id), refetchInterval }));
    const update = () =>
      setClips(observers.flatMap((observer) => observer.getCurrentResult().data?.clips ?? []));
    const stops = observers.map((observer) => observer.subscribe(update));
    update();
    return () => {
      for (const stop of stops) stop();
    };
  }, [videos, client, refetchInterval]);
  return clips;
}
