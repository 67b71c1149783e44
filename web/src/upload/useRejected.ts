// Files that were uploaded, but need attention: failed videos, and subtitle files without a video.

import { useLayoutEffect, useState } from "react";
import { useQueryClient, type Query } from "@tanstack/react-query";
import type { Video } from "../api/types";
import { isSubtitleFile } from "./project";
import { totalOf } from "./queue/progress";
import type { Session } from "./session";
import { useUnattached } from "./useUnattached";

/** Outlives the cache, which drops the videos that aren't shown. */
let failed: ReadonlySet<string | null> = new Set();

export function useRejected(sessions: readonly Session[]): ReadonlySet<string | null> {
  const videos = useFailed();
  // While uploads are running, a file's video can still arrive.
  const checksSubtitles =
    totalOf(sessions).open === 0 && sessions.some(({ filename }) => isSubtitleFile(filename));
  const files = useUnattached(checksSubtitles).data?.items ?? [];
  return checksSubtitles ? new Set([...videos, ...files.map(({ id }) => id)]) : videos;
}

/** The IDs of failed videos. It has one subscription to the cache, which events fill, for any number of files. */
function useFailed(): ReadonlySet<string | null> {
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
