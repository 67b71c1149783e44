// The large waveform that an audio file has instead of an image. It shows the same range as the timeline.

import "./tracks.css";
import { useLayoutEffect, useRef, useState } from "react";
import { TrackWaveform, type TrackWaveformProps } from "./TrackWaveform";

export default function AudioStage(props: Omit<TrackWaveformProps, "height">) {
  const stage = useRef<HTMLDivElement>(null);
  const [height, setHeight] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setHeight(Math.floor(entry?.contentRect.height ?? 0)));
    if (stage.current) observer.observe(stage.current);
    return () => observer.disconnect();
  }, []);
  return (
    <div className="audio-stage" ref={stage}>
      {height > 0 && <TrackWaveform {...props} height={height} />}
    </div>
  );
}
