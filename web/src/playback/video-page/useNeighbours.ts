// The previous and next video, in the order of the search from which this one was opened.

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import { firstGap } from "../../api/pagination";
import { useVideos } from "../../api/queries";
import type { Video } from "../../api/types";
import { navigate, openedFrom } from "../../lib/router";
import { useDeletedIds } from "../../lib/undoableDelete";
import { parseView, type View } from "../../library/search/viewUrl";
import { keepPlaying } from "../player/keepPlaying";
import { neighboursOf, type Neighbours } from "./findNeighbours";

/** The API has no "around this video", so the list is loaded up to it: up to 2000 videos of a search. */
const PAGES_MAX = 10;
/** The same for a video that was opened by its address, which may be as old as the library. */
const PAGES_MAX_DIRECT = 2;

interface Walk extends Neighbours<Video> {
  total: number;
  go: (video: Video | null) => void;
}

/** The library view from which the page was opened; the whole library if it was opened otherwise. */
export function originView(): View {
  const from = openedFrom() ?? "/";
  return parseView(/^\/(\?.*)?$/.test(from) ? from.slice(1) : "");
}

export function useNeighbours(id: string): Walk {
  const client = useQueryClient();
  const hidden = useDeletedIds();
  const [filter] = useState(() => {
    const { layout: _, ...rest } = originView();
    return rest;
  });
  const [isDirect] = useState(() => openedFrom() === null);
  // This video stays in the walk although it was just deleted.
  const others = useMemo(() => new Set([...hidden].filter((each) => each !== id)), [hidden, id]);
  const list = useVideos(filter, others);
  const { items: videos, total, load, isFetching } = list;
  const pages = list.data?.pages.length ?? 0;
  const index = videos.findIndex((video) => video?.id === id);
  const lastIndex = useRef<number | null>(null);
  useEffect(() => {
    if (index >= 0) lastIndex.current = index;
  }, [index]);

  // Also loads the pages before and after this video, if it is at the edge of what is loaded.
  const isMissing =
    lastIndex.current === null && index < 0 && pages < (isDirect ? PAGES_MAX_DIRECT : PAGES_MAX);
  const gap =
    index >= 0
      ? firstGap(videos, Math.max(0, index - 1), Math.min(total, index + 2))
      : isMissing
        ? firstGap(videos, 0, total)
        : null;
  const wanted = list.data && !isFetching && !list.isFetchNextPageError ? gap : null;
  const latest = useRef(load);
  useLayoutEffect(() => {
    latest.current = load;
  });
  useEffect(() => {
    if (wanted !== null) latest.current(wanted);
  }, [wanted]);

  return {
    ...neighboursOf(videos, id, lastIndex.current),
    total,
    go: (video) => {
      if (!video) return;
      // Shown at once; the page then fetches what may have changed.
      if (!client.getQueryData(["video", video.id])) client.setQueryData(["video", video.id], video);
      keepPlaying();
      // Replaced, so that Back returns to the search and not through every video.
      navigate(`/videos/${video.id}`, { replace: true });
    },
  };
}
