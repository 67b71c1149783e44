// Requests for the waveform of a video, which has several levels of detail.

import { fetchAnywhere } from "../../api/endpoint";
import type { components } from "../../api/generated";
import { HEADER_BYTES, type Level } from "./zoom";

export type Waveform = components["schemas"]["Outline"];

/** The waveforms of all audio renditions, with absolute URLs. */
export async function fetchWaveforms(url: string, signal?: AbortSignal): Promise<Waveform[]> {
  const response = await fetchAnywhere(url, signal ? { signal } : {});
  if (!response.ok) throw new Error(`peaks: ${response.status}`);
  const { tracks } = (await response.json()) as components["schemas"]["Outlines"];
  return tracks.map((track) => ({ ...track, url: new URL(track.url, new URL(url, location.href)).href }));
}

/** The minimum and maximum sample of each bucket and channel. */
export async function fetchLevel(waveform: Waveform, level: Level, signal?: AbortSignal): Promise<Int8Array> {
  const from = level.offset + HEADER_BYTES;
  const length = level.buckets * waveform.channels * 2;
  const response = await fetchAnywhere(waveform.url, {
    headers: { range: `bytes=${from}-${from + length - 1}` },
    ...(signal ? { signal } : {}),
  });
  if (!response.ok) throw new Error(`peaks: ${response.status}`);
  const bytes = await response.arrayBuffer();
  // A server or proxy without support for ranges sends the whole file.
  return new Int8Array(response.status === 206 ? bytes : bytes.slice(from, from + length));
}
