// The waveform of a sound track, on the scale of the timeline.

import { useEffect, useRef } from "react";
import { useQuery } from "@tanstack/react-query";
import { mediaUrl } from "../streaming/api";
import type { FrameRate } from "../../api/types";
import { excerptOf, fetchLevel, fetchWaveforms } from "./waveformApi";
import { levelFor, peaksPerPixel, perceived, sampleAt, type View } from "./zoom";

interface WaveformProps {
  /** Of the index of all waveforms. */
  url: string;
  /** Name of the sound rendition; the first one if it is left out. */
  track?: string;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  view: View;
  /** In pixels. */
  width: number;
  height: number;
  rate: FrameRate;
  /** Loads only the part around `view`, instead of a whole zoom level. */
  isExcerpt?: boolean;
}

export function Waveform({
  url,
  track: name,
  privateId,
  view,
  width,
  height,
  rate,
  isExcerpt,
}: WaveformProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const { data: tracks } = useQuery({
    queryKey: ["peaks", url],
    queryFn: async ({ signal }) => fetchWaveforms(await mediaUrl(url, privateId), signal),
    staleTime: Infinity,
    retry: false,
  });
  const track = name === undefined ? tracks?.[0] : tracks?.find((each) => each.track === name);
  const [from, to] = track
    ? [sampleAt(view.from, rate, track.sample_rate), sampleAt(view.to, rate, track.sample_rate)]
    : [0, 0];
  const level = track ? levelFor(track.levels, to - from, width) : null;
  const buckets = level && isExcerpt ? excerptOf(level, from, to) : { from: 0, to: level?.buckets ?? 0 };
  const skipped = buckets.from * (level?.samples_per_bucket ?? 0);
  const { data } = useQuery({
    queryKey: ["peaks", url, track?.track, level?.samples_per_bucket, buckets],
    queryFn: async ({ signal }) =>
      track && level
        ? fetchLevel({ ...track, url: await mediaUrl(track.url, privateId) }, level, buckets, signal)
        : new Int8Array(),
    enabled: level !== null,
    staleTime: Infinity,
    retry: false,
  });
  useEffect(() => {
    const context = canvas.current?.getContext("2d");
    if (!context || !canvas.current || !data || !track || !level) return;
    const scale = devicePixelRatio || 1;
    const pixels = Math.round(width * scale);
    const lines = Math.round(height * scale);
    canvas.current.width = pixels;
    canvas.current.height = lines;
    const [first, last] = [from - skipped, to - skipped];
    const columns = peaksPerPixel(data, track.channels, level.samples_per_bucket, first, last, pixels);
    context.fillStyle = getComputedStyle(canvas.current).color;
    for (let column = 0; column < pixels; column += 1) {
      const low = perceived(columns[column * 2] ?? 0);
      const high = perceived(columns[column * 2 + 1] ?? 0);
      const top = Math.round((1 - high) * (lines / 2));
      context.fillRect(column, top, 1, Math.max(1, Math.round((1 - low) * (lines / 2)) - top));
    }
  }, [data, track, level, from, to, skipped, width, height]);
  return <canvas ref={canvas} className="timeline-sound" style={{ height }} aria-hidden="true" />;
}
