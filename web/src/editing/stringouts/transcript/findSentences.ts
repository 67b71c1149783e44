// Finds the spoken sentences of search results.

import { encode, request } from "../../../api/client";
import type { Body, Page, Video } from "../../../api/types";
import type { Sentence } from "../footage";

/** Leaves some of the browser's connections for other requests. */
const REQUESTS_AT_ONCE = 4;

/** The sentences that match `q`, in the order of `videos`. It stops once it has more than `limit`. */
export async function findSentences(videos: readonly Video[], q: string, limit: number): Promise<Sentence[]> {
  const sentences: Sentence[] = [];
  for (let at = 0; at < videos.length && sentences.length <= limit; at += REQUESTS_AT_ONCE) {
    const batch = videos.slice(at, at + REQUESTS_AT_ONCE).map((video) => sentencesOf(video, q));
    for (const sentence of (await Promise.all(batch)).flat()) sentences.push(sentence);
  }
  return sentences;
}

async function sentencesOf({ id, project, spoken_matches }: Video, q: string): Promise<Sentence[]> {
  const transcript = spoken_matches?.[0]?.transcript;
  if (!transcript) return [];
  const path = `/videos/${encode(id)}/transcripts/${encode(transcript)}/sentences`;
  const { items } = await request<Page<Body<"SpokenSentence">>>("GET", path, { query: { q } });
  return items.map(({ in_frame, out_frame }) => ({ video: id, project, in_frame, out_frame }));
}
