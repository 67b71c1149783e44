// Files that were uploaded, but whose videos have failed.

import { useLayoutEffect, useState } from "react";
import { useQueryClient, type Query } from "@tanstack/react-query";
import type { Video } from "../api/types";

/** Outlives the cache, which drops the videos that aren't shown. */
let failed: ReadonlySet<string | null> = new Set();

/** The IDs of failed videos. It has one subscription to the cache, which events fill, for any number of files. */
export function useRejected(): ReadonlySet<string | null> {
  const cache = useQueryClient().getQueryCache();
  const [shown, setShown] = useState(failed);

  useLayoutEffect(() => {
    const check = (query: Query) => {
      if (query.queryKey[0] !== "video") return;
      record(query.state.data as Video | null | undefined);
      setShown(failed);
    };
    for (const query of cache.getAll()) check(query);
    return cache.subscribe(({ type, query }) => {
      if (type === "updated") check(query);
    });
  }, [cache]);
  return shown;
}

function record(video: Video | null | undefined) {
  if (!video || failed.has(video.id) === (video.status === "failed")) return;

  const next = new Set(failed);
  if (!next.delete(video.id)) next.add(video.id);
  failed = next;
}
