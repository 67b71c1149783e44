// Rates videos: optimistic, and with undo.

import type { QueryClient } from "@tanstack/react-query";
import { isConflict, request } from "../../api/client";
import { changeVideo } from "../../api/events";
import type { Video } from "../../api/types";
import { SHELL } from "../../app/strings";
import { plural } from "../../lib/format";
import { notify, notifyUntil } from "../../ui/notify";
import { reportSkipped, type SkippedVideos } from "../selection/skipped";
import { LIBRARY } from "../strings";
import { RATING } from "./strings";

export const STARS = [1, 2, 3, 4, 5] as const;
/** The API's limit for one request. */
const BATCH = 200;

/** Requests are sent in order, so that the last key press wins. */
let queue: Promise<unknown> = Promise.resolve();
let closeToast: (() => void) | undefined;

export async function rate(client: QueryClient, selected: readonly Video[], rating: number): Promise<void> {
  const videos = await save(client, selected, rating);
  if (videos.length === 0) return;
  const undo = () => {
    for (const old of new Set(videos.map((video) => video.rating))) {
      const rated = videos.filter((video) => video.rating === old).map((video) => ({ ...video, rating }));
      void save(client, rated, old, rating);
    }
  };
  const name = plural(videos.length, videos[0]?.filename ?? "", LIBRARY.items(videos.length));
  // Rating one take after another must not pile up notifications.
  closeToast?.();
  closeToast = notifyUntil(rating > 0 ? RATING.rated(name, rating) : RATING.removed(name), {
    action: { name: SHELL.undo, run: undo },
  });
}

/** Returns the videos that were rated. With `expected`, it fails if a video has another rating. */
function save(
  client: QueryClient,
  videos: readonly Video[],
  rating: number,
  expected?: number,
): Promise<Video[]> {
  const show = (id: string, rating: number) => changeVideo(client, id, (video) => ({ ...video, rating }));
  // Each update scans the cached lists, so the rest of a large selection waits for its events.
  const shown = videos.slice(0, BATCH);
  for (const { id } of shown) show(id, rating);
  const saved = queue.then(async () => {
    const skipped = new Set<string>();
    for (let start = 0; start < videos.length; start += BATCH) {
      const ids = videos.slice(start, start + BATCH).map(({ id }) => id);
      try {
        const options = { body: { videos: ids, rating }, query: { expected } };
        const response = await request<SkippedVideos | undefined>("POST", "/ratings", options);
        for (const id of response?.skipped ?? []) skipped.add(id);
      } catch (error) {
        for (const video of shown.slice(start)) show(video.id, video.rating);
        if (isConflict(error))
          for (const key of ["videos", "video"]) void client.invalidateQueries({ queryKey: [key] });
        notify((error as Error).message, { tone: "bad" });
        return videos.slice(0, start).filter(({ id }) => !skipped.has(id));
      }
    }
    reportSkipped(client, [...skipped]);
    return videos.filter(({ id }) => !skipped.has(id));
  });
  queue = saved;
  return saved;
}
