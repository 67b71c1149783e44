// Requests for tags, and for the facets that list all tags, bins and saved searches.

import { request } from "../../api/client";
import type { Facets, Labelling } from "../../api/types";
import type { SkippedVideos } from "../selection/skipped";

export function fetchFacets(signal?: AbortSignal) {
  return request<Facets>("GET", "/facets", { signal });
}

/** Limit of the API for one request. */
const LABELLED_VIDEOS_MAX = 200;

/** Returns the videos that were skipped because they are gone. */
export async function label({ videos = [], ...changes }: Labelling): Promise<string[]> {
  const skipped: string[] = [];
  for (let at = 0; at < videos.length; at += LABELLED_VIDEOS_MAX) {
    const response = await request<SkippedVideos | undefined>("POST", "/labels", {
      body: { ...changes, videos: videos.slice(at, at + LABELLED_VIDEOS_MAX) },
    });
    skipped.push(...(response?.skipped ?? []));
  }
  return skipped;
}
