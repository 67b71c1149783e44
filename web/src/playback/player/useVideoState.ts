// The state of the video element, with times in frames.

import { useEffect, useState, type RefObject } from "react";
import type { FrameRate } from "../../api/types";
import { frameAt, microseconds } from "../timecode";
import { useShift } from "../sequence/useShift";

export interface VideoState {
  frame: number;
  playable: number;
  buffered: readonly (readonly [number, number])[];
  paused: boolean;
  started: boolean;
  waiting: boolean;
  muted: boolean;
  volume: number;
  show: (frame: number) => void;
}

/** `accept` can reject a visible frame, which is then not reported. */
export function useVideoState(
  video: RefObject<HTMLVideoElement | null>,
  rate: FrameRate,
  frames: number,
  accept: RefObject<(frame: number) => boolean>,
  /** The first frame number of a sequence. */
  first?: number,
): VideoState {
  const [frame, setFrame] = useState(0);
  useShift(first, (by) => setFrame(Math.max(0, Math.min(frames - 1, frame + by))));
  const [buffered, setBuffered] = useState<readonly (readonly [number, number])[]>([]);
  const [playable, setPlayable] = useState(frames);
  const [flags, setFlags] = useState({
    paused: true,
    started: false,
    waiting: false,
    muted: false,
    volume: 100,
  });

  useEffect(() => {
    const element = video.current;
    if (!element) return;
    const toFrame = (seconds: number) => frameAt(microseconds(seconds), rate, frames);
    const readFlags = () =>
      setFlags((old) => ({
        paused: element.paused,
        started:
          old.started ||
          element.played.length > 0 ||
          (element.currentTime > 0 && element.readyState >= HTMLMediaElement.HAVE_CURRENT_DATA),
        waiting:
          element.seeking ||
          (!element.paused && element.readyState < HTMLMediaElement.HAVE_FUTURE_DATA && !element.ended),
        muted: element.muted,
        volume: Math.round(element.volume * 100),
      }));
    const readRanges = () => {
      const ranges: [number, number][] = [];
      for (let index = 0; index < element.buffered.length; index += 1) {
        ranges.push([toFrame(element.buffered.start(index)), toFrame(element.buffered.end(index))]);
      }
      setBuffered(ranges);
      // A growing playlist can be played only as far as it is listed.
      const end =
        Number.isFinite(element.duration) && element.duration > 0 ? toFrame(element.duration) + 1 : frames;
      setPlayable(Math.min(frames, Math.max(1, end)));
    };
    const readTime = () => {
      // While one stream takes the place of another, the element is at its start.
      if (element.seeking || element.readyState === HTMLMediaElement.HAVE_NOTHING) return;
      setFrame(element.ended ? frames - 1 : toFrame(element.currentTime));
    };
    // Reports the frame that is really visible. Browsers without this API use the media clock.
    let callback = 0;
    const onFrame = (_now: number, metadata: VideoFrameCallbackMetadata) => {
      const shown = toFrame(metadata.mediaTime);
      if (!element.seeking && accept.current(shown)) setFrame(shown);
      callback = element.requestVideoFrameCallback(onFrame);
    };
    const hasFrameCallback = "requestVideoFrameCallback" in element;
    if (hasFrameCallback) callback = element.requestVideoFrameCallback(onFrame);
    const readAll = () => {
      readFlags();
      readRanges();
      readTime();
    };
    const events: [string, () => void][] = [
      ["play", readFlags],
      ["playing", readFlags],
      ["pause", readAll],
      ["ended", readAll],
      ["waiting", readFlags],
      ["seeking", readFlags],
      ["seeked", readAll],
      ["canplay", readFlags],
      ["volumechange", readFlags],
      ["durationchange", readRanges],
      ["progress", readRanges],
      ["timeupdate", hasFrameCallback ? readRanges : readAll],
    ];
    for (const [name, listener] of events) element.addEventListener(name, listener);
    return () => {
      if (hasFrameCallback) element.cancelVideoFrameCallback(callback);
      for (const [name, listener] of events) element.removeEventListener(name, listener);
    };
  }, [video, rate, frames, accept]);

  return { frame, buffered, playable, ...flags, show: setFrame };
}
