// Requests for versions of a film and verdicts on them.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type {
  Awaited,
  Decision,
  NewReviewer,
  Page,
  Reviewer,
  Verdict,
  Versions,
  Video,
} from "../../api/types";

/** The key has what the events of a video tell, so that a changed stack is fetched anew. */
export function useVersions({ id, version, versions, filename }: Video, enabled = true) {
  return useQuery({
    queryKey: ["versions", id, `${version} of ${versions}`, filename],
    queryFn: ({ signal }) => fetchVersions(id, signal),
    enabled,
    // No event tells that all notes of the last version were looked for.
    refetchInterval: ({ state }) =>
      state.data?.versions.find((version) => version.video === id)?.awaits_notes ? 5_000 : false,
  });
}

export function fetchVersions(id: string, signal?: AbortSignal) {
  return request<Versions>("GET", `/videos/${encode(id)}/versions`, { signal });
}

/** Makes `video`, with its own versions, the next version after `onto`. */
export function addVersion(onto: string, video: string, expected?: string) {
  return request<Versions>("POST", `/videos/${encode(onto)}/versions`, {
    body: { video },
    query: { expected },
  });
}

export function removeVersion(video: string, expected?: string) {
  return request<void>("DELETE", `/videos/${encode(video)}/versions`, { query: { expected } });
}

/** Without a decision, the verdict is taken back. `name` counts only where nobody signs in. */
export function decide(video: string, decision: Decision | null, name: string) {
  return request<Page<Verdict>>("PUT", `/videos/${encode(video)}/verdicts`, { body: { decision, name } });
}

/** The people who can be asked for a verdict. */
export function fetchReviewers(video: string, signal?: AbortSignal) {
  return request<Page<Reviewer>>("GET", `/videos/${encode(video)}/reviewers`, { signal });
}

/** Asks somebody for a verdict on a film, or no longer. */
export function ask(video: string, reviewer: NewReviewer) {
  return request<Page<Awaited>>("PUT", `/videos/${encode(video)}/reviewers`, { body: reviewer });
}
