// The waveform of an audio track with the playhead. A click seeks.

import type { PointerEvent } from "react";
import type { FrameRate } from "../../api/types";
import { Waveform } from "../timeline/Waveform";
import { frameUnder, type View } from "../timeline/zoom";

export interface TrackWaveformProps {
  /** The folder of the audio rendition; the first one if it is left out. */
  track?: string;
  /** What the timeline shows, and its width in pixels. */
  view: View;
  width: number;
  height: number;
  frame: number;
  rate: FrameRate;
  peaksUrl: string | null;
  /** The id of a private video, otherwise `null`. */
  privateId: string | null;
  onSeek: (frame: number) => void;
}

export function TrackWaveform({ frame, peaksUrl, onSeek, ...waveform }: TrackWaveformProps) {
  const { view, width, height } = waveform;
  const seek = (event: PointerEvent<HTMLElement>) => {
    const area = event.currentTarget.getBoundingClientRect();
    onSeek(frameUnder(view, event.clientX - area.left, area.width));
  };
  const playhead = (frame + 0.5 - view.from) / (view.to - view.from);
  return (
    <span className="track-sound" style={{ height }} onPointerDown={seek}>
      {peaksUrl && width > 0 && <Waveform url={peaksUrl} {...waveform} />}
      {playhead >= 0 && playhead <= 1 && (
        <span className="track-now" style={{ left: `${playhead * 100}%` }} />
      )}
    </span>
  );
}
