// Requests for the waveform of a video, which has several levels of detail.

import { fetchAnywhere } from "../../api/endpoint";
import type { components } from "../../api/generated";
import { HEADER_BYTES, type Level, type View } from "./zoom";

export type Waveform = components["schemas"]["Outline"];

/** The player's requests go first. */
const priority: RequestPriority = "low";

/** The waveforms of all audio renditions, with absolute URLs. */
export async function fetchWaveforms(url: string, signal?: AbortSignal): Promise<Waveform[]> {
  const response = await fetchAnywhere(url, { priority, signal: signal ?? null });
  if (!response.ok) throw new Error(`peaks: ${response.status}`);
  const { tracks } = (await response.json()) as components["schemas"]["Outlines"];
  return tracks.map((track) => ({ ...track, url: new URL(track.url, new URL(url, location.href)).href }));
}

/** The minimum and maximum sample of each channel, for a range of a level's buckets. */
export async function fetchLevel(
  waveform: Waveform,
  level: Level,
  buckets: View,
  signal: AbortSignal,
): Promise<Int8Array> {
  const from = level.offset + HEADER_BYTES + buckets.from * waveform.channels * 2;
  const length = (buckets.to - buckets.from) * waveform.channels * 2;
  if (length === 0) return new Int8Array();
  const response = await fetchAnywhere(waveform.url, {
    headers: { range: `bytes=${from}-${from + length - 1}` },
    priority,
    signal,
  });
  if (!response.ok) throw new Error(`peaks: ${response.status}`);
  const bytes = await response.arrayBuffer();
  // A server or proxy without support for ranges sends the whole file.
  return new Int8Array(response.status === 206 ? bytes : bytes.slice(from, from + length));
}

/** Excerpts are loaded in multiples of this, so that scrolling and trimming rarely need a request. */
const CHUNK_BUCKETS = 4096;

/** The buckets to load for the samples from `first` to `last`, which can lie outside the audio. */
export function excerptOf({ samples_per_bucket, buckets }: Level, first: number, last: number): View {
  const chunk = samples_per_bucket * CHUNK_BUCKETS;
  const bucket = (chunks: number): number => Math.max(0, Math.min(buckets, chunks * CHUNK_BUCKETS));
  return { from: bucket(Math.floor(first / chunk)), to: bucket(Math.ceil(last / chunk)) };
}
