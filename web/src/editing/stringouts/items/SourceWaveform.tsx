// The waveform of a part of an item's video. It shows the audio that the video plays by default.

import type { StringoutSource } from "../../../api/types";
import { useDelay } from "../../../lib/hooks";
import { Waveform } from "../../../playback/timeline/Waveform";
import type { View } from "../../../playback/timeline/zoom";

/** Must match `--waveform` in `items.css`. */
const HEIGHT_PX = 28;
/** Items that only scroll past make no requests. */
const DELAY_MS = 150;

interface SourceWaveformProps {
  source: StringoutSource;
  isPrivate: boolean;
  /** In source frames. */
  view: View;
  width: number;
}

export function SourceWaveform({ source, isPrivate, view, width }: SourceWaveformProps) {
  const isSettled = useDelay(DELAY_MS);
  if (!isSettled || !source.peaks_url) return null;
  return (
    <Waveform
      key={source.peaks_url}
      url={source.peaks_url}
      privateId={isPrivate ? source.video_id : null}
      view={view}
      width={width}
      height={HEIGHT_PX}
      rate={source.frame_rate}
      isExcerpt
    />
  );
}
