// Loads the words that each item of a string-out plays.

import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { usePolling } from "../../../api/queries";
import type { Body, Page, Stringout } from "../../../api/types";
import { fetchCues } from "../api";

export type Cue = Body<"StringoutCue">;

/** The data has the cues by the ID of their item, so it stays valid while items are moved or removed. */
export function useWords({ id, revision }: Stringout, language: string | null = null) {
  return useQuery({
    // The event stream refreshes this key when a source's transcript changes.
    queryKey: ["subtitles-of-stringouts", id, revision, "words", language],
    queryFn: ({ signal }) => fetchCues(id, language, signal),
    select: byItem,
    placeholderData: keepPreviousData,
    refetchInterval: usePolling(),
    staleTime: 0,
    gcTime: 10_000,
  });
}

function byItem({ items }: Page<Cue>): ReadonlyMap<number, readonly Cue[]> {
  const cues = new Map<number, Cue[]>();
  for (const cue of items) {
    const known = cues.get(cue.item);
    if (known) known.push(cue);
    else cues.set(cue.item, [cue]);
  }
  return cues;
}

/** The start of an item's words, for a label. */
export function quoteOf(cues: readonly Cue[] = []): string {
  const QUOTED_CUES = 8;
  const start = cues.slice(0, QUOTED_CUES).map(({ text }) => text);
  return start.join(" ") + (cues.length > QUOTED_CUES ? " …" : "");
}
