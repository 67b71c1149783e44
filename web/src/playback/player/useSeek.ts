// Frame-accurate seeking.

import { useCallback, useEffect, useLayoutEffect, useRef, type RefObject } from "react";
import type { FrameRate } from "../../api/types";
import { middleOf } from "../timecode";
import { leadIn, planSeek, SCRUB_PAUSE_MS } from "./seekPlan";
import { useShift } from "../sequence/useShift";

/** Retries if the browser stops at another frame. Each delay is longer than the one before by this. */
const RETRIES_MAX = 8;
const RETRY_DELAY_MS = 80;

export interface Seeker {
  seek: (frame: number) => void;
  /** The target of the last seek, from which relative steps count; `null` after playback has started. */
  target: () => number | null;
  /** Gives up the target, because something else moves the paused video. */
  release: () => void;
  /** Whether to show the number of this frame. False for wrong frames, which are corrected. */
  accept: (frame: number) => boolean;
}

export interface SeekOptions {
  /** Whether segments may have to be rendered first. */
  isOnDemand: boolean;
  /** Called with the target of a seek that may have to wait for a render. */
  onUnbuffered?: (frame: number) => void;
  /** The first frame number of a sequence. */
  first?: number | undefined;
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
  options: SeekOptions,
): Seeker {
  const queued = useRef<number | null>(null);
  const target = useRef<number | null>(null);
  const retries = useRef(0);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  /** Set while the queued seek waits for the scrubbing to pause. */
  const scrubTimer = useRef<ReturnType<typeof setTimeout>>(undefined);
  const previousAt = useRef(-Infinity);
  const latest = useRef(options);
  useLayoutEffect(() => {
    latest.current = options;
  });
  useShift(options.first, (by) => {
    for (const each of [target, queued])
      if (each.current !== null) each.current = Math.max(0, Math.min(frames - 1, each.current + by));
  });

  const go = useCallback(
    (frame: number) => {
      const element = video.current;
      if (!element) return;
      const seconds = middleOf(frame, rate) / 1_000_000;
      const { isOnDemand, onUnbuffered } = latest.current;
      if (isOnDemand && !isBuffered(element, seconds)) onUnbuffered?.(frame);
      const before = leadIn(bufferedRanges(element), seconds);
      if (before !== null) queued.current = frame;
      element.currentTime = before ?? seconds;
      // Browsers don't report a seek before the first segment, so hls.js would keep waiting for the old position.
      if (element.readyState === HTMLMediaElement.HAVE_NOTHING) element.dispatchEvent(new Event("seeking"));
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
      const seconds = middleOf(to, rate) / 1_000_000;
      const plan = planSeek({
        isOnDemand: latest.current.isOnDemand,
        isSeeking: element.seeking,
        isPositionBuffered: isBuffered(element, element.currentTime),
        isTargetBuffered: isBuffered(element, seconds),
        distanceS: Math.abs(seconds - element.currentTime),
        sincePreviousMs: performance.now() - previousAt.current,
      });
      previousAt.current = performance.now();
      const start = () => {
        queued.current = null;
        scrubTimer.current = undefined;
        show(to);
        go(to);
      };
      // Replaces a queued seek.
      clearTimeout(scrubTimer.current);
      queued.current = to;
      scrubTimer.current = plan === "after-pause" ? setTimeout(start, SCRUB_PAUSE_MS) : undefined;
      if (plan === "now") start();
    },
    [video, rate, frames, show, go],
  );
  const accept = useCallback(
    (frame: number) => {
      const element = video.current;
      const to = target.current;
      if (scrubTimer.current !== undefined) return false;
      clearTimeout(timer.current);
      if (!element?.paused || to === null || to === frame || retries.current >= RETRIES_MAX) return true;
      retries.current += 1;
      timer.current = setTimeout(() => {
        if (element.paused && !element.seeking && target.current === to && queued.current === null) go(to);
      }, RETRY_DELAY_MS * retries.current);
      return false;
    },
    [video, go],
  );

  const release = useCallback(() => {
    target.current = null;
  }, []);

  useEffect(() => {
    const element = video.current;
    if (!element) return;
    const onSeeked = () => {
      const to = queued.current;
      if (to === null || scrubTimer.current !== undefined) return;
      queued.current = null;
      go(to);
    };
    element.addEventListener("seeked", onSeeked);
    element.addEventListener("play", release);
    return () => {
      clearTimeout(timer.current);
      element.removeEventListener("seeked", onSeeked);
      element.removeEventListener("play", release);
    };
  }, [video, go, release]);

  return { seek, accept, release, target: useCallback(() => target.current ?? queued.current, []) };
}

export function bufferedRanges({ buffered }: HTMLVideoElement): [number, number][] {
  return Array.from({ length: buffered.length }, (_, index) => [buffered.start(index), buffered.end(index)]);
}

export function isBuffered(element: HTMLVideoElement, seconds: number): boolean {
  return bufferedRanges(element).some(([start, end]) => start <= seconds && seconds < end);
}
