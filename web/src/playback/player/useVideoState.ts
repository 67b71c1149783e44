// The state of the video element, with times in frames.
//
// The position is the frame that the browser has presented. The media clock can be a frame ahead of it or behind it,
// also after a pause, so it is read only while the browser has reported no frame.

import { useEffect, useState, type RefObject } from "react";
import type { FrameRate } from "../../api/types";
import { frameAt, microseconds } from "../timecode";
import { useShift } from "../sequence/useShift";
import { useSeek, type Seeker, type SeekOptions } from "./useSeek";

export interface VideoState {
  frame: number;
  playable: number;
  buffered: readonly (readonly [number, number])[];
  paused: boolean;
  started: boolean;
  waiting: boolean;
  muted: boolean;
  volume: number;
}

export function useVideoState(
  video: RefObject<HTMLVideoElement | null>,
  rate: FrameRate,
  frames: number,
  options: SeekOptions,
): [VideoState, Seeker] {
  const [frame, setFrame] = useState(0);
  const seeker = useSeek(video, rate, frames, setFrame, options);
  const { accept, seek, target } = seeker;
  useShift(options.first, (by) => setFrame(Math.max(0, Math.min(frames - 1, frame + by))));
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

    const hasFrameCallback = "requestVideoFrameCallback" in element;
    const usesClock = () => !hasFrameCallback || document.hidden;
    /** The last frame that was presented since the latest seek began. */
    let presented: number | null = null;
    let callback = 0;
    const readFrame = () => {
      // While one stream takes the place of another, the element is at its start.
      if (element.seeking || element.readyState === HTMLMediaElement.HAVE_NOTHING) return;
      if (element.ended) setFrame(frames - 1);
      else if (usesClock() || presented === null) setFrame(toFrame(element.currentTime));
      else if (accept(presented)) setFrame(presented);
    };
    const onFrame = (_now: number, { mediaTime }: VideoFrameCallbackMetadata) => {
      presented = toFrame(mediaTime);
      readFrame();
      callback = element.requestVideoFrameCallback(onFrame);
    };
    if (hasFrameCallback) callback = element.requestVideoFrameCallback(onFrame);

    const readAll = () => {
      readFlags();
      readRanges();
      // A frame that was presented during a seek isn't reported again. During playback, the next one follows.
      if (element.paused || usesClock()) readFrame();
    };
    // Firefox can pause on an earlier frame than it has reported. A seek to that one also sets the clock to it.
    const onPause = () => {
      const isResting = element.paused && !element.seeking && !element.ended && target() === null;
      if (isResting && presented !== null && !usesClock()) seek(presented);
      readAll();
    };
    const events: [string, () => void][] = [
      ["play", readFlags],
      ["playing", readFlags],
      ["pause", onPause],
      ["ended", readAll],
      ["waiting", readFlags],
      ["seeking", readFlags],
      ["seeked", readAll],
      ["canplay", readFlags],
      ["volumechange", readFlags],
      ["durationchange", readRanges],
      ["progress", readRanges],
      ["timeupdate", () => (usesClock() ? readAll() : readRanges())],
      ["seeking", () => (presented = null)],
      ["emptied", () => (presented = null)],
    ];
    for (const [name, listener] of events) element.addEventListener(name, listener);
    return () => {
      if (hasFrameCallback) element.cancelVideoFrameCallback(callback);
      for (const [name, listener] of events) element.removeEventListener(name, listener);
    };
  }, [video, rate, frames, accept, seek, target]);

  return [{ frame, buffered, playable, ...flags }, seeker];
}
