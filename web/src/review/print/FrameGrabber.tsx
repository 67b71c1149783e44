// Plays the video in small, frame by frame, to take the pictures that are missing.

import { useEffect, useLayoutEffect, useRef, useState } from "react";
import type { FrameRate, Video } from "../../api/types";
import { sourceOf } from "../../playback/streaming/source";
import { useHls } from "../../playback/streaming/useHls";
import { middleOf } from "../../playback/timecode";
import { capture } from "./capture";

/** Lines of the rendition from which pictures are taken: more than fits on paper costs only time. */
const LINES = 720;

interface CameraProps {
  video: Video;
  rate: FrameRate;
  frames: number;
  /** The frame to take. */
  wanted: number;
  /** The rendition closest to this height is used. */
  lines?: number;
  /** Replaces the default, a JPEG image for printing. */
  encode?: (element: HTMLVideoElement) => Promise<Blob | null>;
  /** `null` if there is no picture of exactly this frame. */
  onPicture: (frame: number, picture: Blob | null) => void;
}

export function Camera({ video, rate, frames, wanted, lines = LINES, encode, onPicture }: CameraProps) {
  const element = useRef<HTMLVideoElement>(null);
  // The stream starts at the first wanted frame, so that position 0 isn't rendered for nothing.
  const [startS] = useState(() => middleOf(wanted, rate) / 1_000_000);
  useLayoutEffect(() => {
    if (element.current) element.current.currentTime = startS;
  }, [startS]);
  const stream = useHls(element, sourceOf(video), true);
  const { levels, choose, problem } = stream;
  const [isReady, setIsReady] = useState(false);
  const report = useRef(onPicture);
  report.current = onPicture;
  const encoder = useRef(encode);
  encoder.current = encode;

  useEffect(() => {
    const away = ({ height }: { height: number }) => Math.abs(height - lines);
    const best = levels.toSorted((one, other) => away(one) - away(other))[0];
    if (best) choose(best.index);
  }, [levels, lines, choose]);

  useEffect(() => {
    if (problem) return report.current(wanted, null);
    if (!isReady || !element.current) return;
    const stopped = new AbortController();
    void capture({ element: element.current, rate, frames }, wanted, stopped.signal, encoder.current).then(
      (picture) => {
        if (!stopped.signal.aborted) report.current(wanted, picture);
      },
    );
    return () => stopped.abort();
  }, [isReady, problem, wanted, rate, frames]);

  return (
    <video
      ref={element}
      className="notes-camera"
      muted
      playsInline
      preload="auto"
      aria-hidden="true"
      onLoadedData={() => setIsReady(true)}
    />
  );
}
