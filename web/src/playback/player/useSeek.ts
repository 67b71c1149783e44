// Frame-accurate seeking.

import { useCallback, useEffect, useRef, type RefObject } from "react";
import type { FrameRate } from "../../api/types";
import { middleOf } from "../timecode";

/** Retries if the browser stops at another frame. Each delay is longer than the one before by this. */
const RETRIES_MAX = 8;
const RETRY_DELAY_MS = 80;

export interface Seeker {
  seek: (frame: number) => void;
  /** The target of the last seek, from which relative steps count; `null` after playback has started. */
  target: () => number | null;
  /** Whether to show the number of this frame. False for wrong frames, which are corrected. */
  accept: (frame: number) => boolean;
}

/**
 * While a key or the handle is held, seeks come faster than the browser can serve them: then the last one counts.
 *
 * A browser may stop at a frame other than the requested one, for example while data after it is missing. The visible
 * frame is therefore compared with the target, and the seek repeated a few times. If that does not help, the number of
 * the visible frame is shown.
 */
export function useSeek(
  video: RefObject<HTMLVideoElement | null>,
  rate: FrameRate,
  frames: number,
  show: (frame: number) => void,
): Seeker {
  const queued = useRef<number | null>(null);
  const target = useRef<number | null>(null);
  const retries = useRef(0);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);

  const go = useCallback(
    (frame: number) => {
      if (video.current) video.current.currentTime = middleOf(frame, rate) / 1_000_000;
    },
    [video, rate],
  );
  const seek = useCallback(
    (frame: number) => {
      const element = video.current;
      if (!element) return;
      const to = Math.max(0, Math.min(frame, frames - 1));
      target.current = element.paused ? to : null;
      retries.current = 0;
      show(to);
      // Replaces a queued seek, which may still be waiting for the `seeked` event.
      queued.current = element.seeking ? to : null;
      if (!element.seeking) go(to);
    },
    [video, frames, show, go],
  );
  const accept = useCallback(
    (frame: number) => {
      const element = video.current;
      const to = target.current;
      if (!element?.paused || to === null || to === frame || retries.current >= RETRIES_MAX) return true;
      retries.current += 1;
      clearTimeout(timer.current);
      timer.current = setTimeout(() => {
        if (element.paused && !element.seeking && target.current === to) go(to);
      }, RETRY_DELAY_MS * retries.current);
      return false;
    },
    [video, go],
  );

  useEffect(() => {
    const element = video.current;
    if (!element) return;
    const onSeeked = () => {
      const to = queued.current;
      queued.current = null;
      if (to === null) return;
      // The finished seek has just shown its own frame number.
      show(to);
      go(to);
    };
    const onPlay = () => {
      target.current = null;
    };
    element.addEventListener("seeked", onSeeked);
    element.addEventListener("play", onPlay);
    return () => {
      clearTimeout(timer.current);
      element.removeEventListener("seeked", onSeeked);
      element.removeEventListener("play", onPlay);
    };
  }, [video, show, go]);

  return { seek, accept, target: useCallback(() => target.current ?? queued.current, []) };
}
