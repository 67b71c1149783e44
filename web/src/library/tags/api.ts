// Requests for tags, and for the facets that list all tags, bins and saved searches.

import { request } from "../../api/client";
import type { Facets, Labelling } from "../../api/types";

export function fetchFacets(signal?: AbortSignal) {
  return request<Facets>("GET", "/facets", { signal });
}

/** Limit of the API for one request. */
const LABELLED_VIDEOS_MAX = 200;

export async function label({ videos = [], ...changes }: Labelling): Promise<void> {
  for (let at = 0; at < videos.length; at += LABELLED_VIDEOS_MAX) {
    await request<void>("POST", "/labels", {
      body: { ...changes, videos: videos.slice(at, at + LABELLED_VIDEOS_MAX) },
    });
  }
}
