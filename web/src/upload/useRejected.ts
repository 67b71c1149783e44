// Files that were uploaded, but whose videos have failed.

import { useQueries } from "@tanstack/react-query";
import { videoQuery } from "../library/useVideo";
import type { Session } from "./session";

/** The ids of these videos. Reads only the cache, which events fill: a card can have hundreds of files. */
export function useRejected(sessions: readonly Session[]): ReadonlySet<string | null> {
  const ids = [...new Set(sessions.flatMap(({ videoId }) => videoId ?? []))];
  const videos = useQueries({ queries: ids.map((id) => ({ ...videoQuery(id), enabled: false })) });
  return new Set(ids.filter((_, index) => videos[index]?.data?.status === "failed"));
}
