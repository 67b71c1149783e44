// Loads the comments of a string-out's sources, and places them on its timeline.

import { useEffect, useMemo, useState } from "react";
import { QueryObserver, useQueryClient } from "@tanstack/react-query";
import { usePolling } from "../../api/queries";
import type { Marker, Stringout } from "../../api/types";
import { useDeletedIds } from "../../lib/undoableDelete";
import { listMarkers } from "../../review/comments/api";
import { placeComments, type PlacedComment } from "./timeline";

let queue: Promise<unknown> = Promise.resolve();

/** One request at a time: hundreds at once would take all of the browser's connections from the player. */
function listInTurn(video: string, signal: AbortSignal): ReturnType<typeof listMarkers> {
  const page = queue.then(() => listMarkers(video, signal));
  queue = page.catch(() => undefined);
  return page;
}

interface StringoutComments {
  comments: PlacedComment[];
  /** Those whose frames were cut, with the names of their videos. */
  cutComments: { marker: Marker; filename: string }[];
}

export function useComments(timeline: Stringout): StringoutComments {
  const client = useQueryClient();
  const refetchInterval = usePolling();
  const hidden = useDeletedIds();
  const [loaded, setLoaded] = useState<ReadonlyMap<string, readonly Marker[]>>(new Map());
  const videos = useMemo(() => {
    const ids = timeline.items.flatMap(({ source }) => (source?.comments ? source.video_id : []));
    ids.push(...timeline.cut_comments.map(({ video_id }) => video_id));
    return [...new Set(ids)].sort().join();
  }, [timeline]);
  useEffect(() => {
    const observers = (videos ? videos.split(",") : []).map((video) => ({
      video,
      observer: new QueryObserver(client, {
        queryKey: ["markers", video],
        queryFn: ({ signal }) => listInTurn(video, signal),
        refetchInterval,
        notifyOnChangeProps: ["data"],
      }),
    }));
    const read = () =>
      setLoaded(
        new Map(
          observers.map(({ video, observer }) => [video, observer.getCurrentResult().data?.items ?? []]),
        ),
      );
    const subscriptions = observers.map(({ observer }) => observer.subscribe(read));
    read();
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }, [client, videos, refetchInterval]);
  return useMemo(
    () => ({
      comments: placeComments(timeline, loaded).filter(({ original }) => !hidden.has(original.id)),
      cutComments: timeline.cut_comments.flatMap(({ id, video_id, filename }) => {
        const marker = loaded.get(video_id)?.find((each) => each.id === id);
        return marker && !hidden.has(id) ? { marker, filename } : [];
      }),
    }),
    [timeline, loaded, hidden],
  );
}
