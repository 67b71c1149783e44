// Rates videos: optimistic, and with undo.

import type { QueryClient } from "@tanstack/react-query";
import { request } from "../../api/client";
import { changeVideo } from "../../api/events";
import type { Video } from "../../api/types";
import { SHELL } from "../../app/strings";
import { plural } from "../../lib/format";
import { notify, notifyUntil } from "../../ui/notify";
import { LIBRARY } from "../strings";
import { RATING } from "./strings";

export const STARS = [1, 2, 3, 4, 5] as const;
/** The API's limit for one request. */
const BATCH = 200;

/** Requests are sent in order, so that the last key press wins. */
let queue: Promise<unknown> = Promise.resolve();
let closeToast: (() => void) | undefined;

export async function rate(client: QueryClient, videos: readonly Video[], rating: number): Promise<void> {
  if (!(await save(client, videos, rating))) return;
  const undo = () => {
    for (const old of new Set(videos.map((video) => video.rating))) {
      const rated = videos.filter((video) => video.rating === old).map((video) => ({ ...video, rating }));
      void save(client, rated, old);
    }
  };
  const name = plural(videos.length, videos[0]?.filename ?? "", LIBRARY.videos(videos.length));
  // Rating one take after another must not pile up notifications.
  closeToast?.();
  closeToast = notifyUntil(rating > 0 ? RATING.rated(name, rating) : RATING.removed(name), {
    action: { name: SHELL.undo, run: undo },
  });
}

function save(client: QueryClient, videos: readonly Video[], rating: number): Promise<boolean> {
  const show = (id: string, rating: number) => changeVideo(client, id, (video) => ({ ...video, rating }));
  // Each update scans the cached lists, so the rest of a large selection waits for its events.
  const shown = videos.slice(0, BATCH);
  for (const { id } of shown) show(id, rating);
  const saved = queue.then(async () => {
    for (let start = 0; start < videos.length; start += BATCH) {
      const ids = videos.slice(start, start + BATCH).map(({ id }) => id);
      try {
        await request("POST", "/ratings", { body: { videos: ids, rating } });
      } catch (error) {
        for (const video of shown.slice(start)) show(video.id, video.rating);
        notify((error as Error).message, { tone: "bad" });
        return false;
      }
    }
    return true;
  });
  queue = saved;
  return saved;
}
