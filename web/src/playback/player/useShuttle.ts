// Applies the shuttle to a video element: forward with the playback rate, in reverse with continuous seeking.

import { useCallback, useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { shuttle, STILL, type ShuttleEvent } from "./shuttle";

/** Browsers block playback before the first user gesture; the video then stays paused. */
export async function play(element: HTMLVideoElement) {
  await element.play().catch(() => undefined);
}

/**
 * Pauses on the presented frame. The browser's own event comes later, and more frames can appear before it, so the
 * next key would act on an outdated position.
 */
export function pause(element: HTMLVideoElement | null) {
  if (!element) return;
  const wasPlaying = !element.paused;
  element.pause();
  if (wasPlaying) element.dispatchEvent(new Event("pause"));
}

/** With K held, a shorter press of J or L moves by exactly one frame, a longer one plays in slow motion. */
export const TAP_MS = 220;

/** `onStep` moves by one frame. `onReverse` is called before each seek of reverse playback. */
export function useShuttle(
  video: RefObject<HTMLVideoElement | null>,
  onStep: (direction: 1 | -1) => void,
  onReverse: () => void,
) {
  const [state, setState] = useState(STILL);
  const latest = useRef(STILL);
  const { speed } = state;
  const slowMotion = useRef<ReturnType<typeof setTimeout>>(undefined);
  const step = useRef(onStep);
  useLayoutEffect(() => {
    step.current = onStep;
  });

  const apply = useCallback(
    (event: ShuttleEvent) => {
      const element = video.current;
      const before = latest.current;
      const next = shuttle(before, event);
      latest.current = next;
      setState(next);
      if (!element || (next.speed === before.speed && event.kind !== "stop")) return;
      if (next.speed > 0) {
        element.playbackRate = next.speed;
        void play(element);
      } else {
        pause(element);
        if (next.speed === 0) element.playbackRate = element.defaultPlaybackRate;
      }
    },
    [video],
  );
  const handle = useCallback(
    (event: ShuttleEvent) => {
      if (event.kind === "press" && event.repeat) return;
      clearTimeout(slowMotion.current);
      if (event.kind !== "press" || !latest.current.held) return apply(event);
      step.current(event.direction);
      slowMotion.current = setTimeout(() => apply(event), TAP_MS);
    },
    [apply],
  );
  useEffect(() => () => clearTimeout(slowMotion.current), []);
  /** Ends the shuttle without pausing the video. */
  const stop = useCallback(() => {
    latest.current = { ...latest.current, speed: 0 };
    setState(latest.current);
    const element = video.current;
    if (element) element.playbackRate = element.defaultPlaybackRate;
  }, [video]);

  useEffect(() => {
    const element = video.current;
    if (!element || speed >= 0) return;
    let last = performance.now();
    let request = requestAnimationFrame(function stepBack(time) {
      if (!element.seeking) {
        onReverse();
        element.currentTime = Math.max(0, element.currentTime + ((time - last) * speed) / 1000);
        last = time;
        if (element.currentTime === 0) return stop();
      }
      request = requestAnimationFrame(stepBack);
    });
    return () => cancelAnimationFrame(request);
  }, [video, speed, stop, onReverse]);

  useEffect(() => {
    const element = video.current;
    element?.addEventListener("ended", stop);
    return () => element?.removeEventListener("ended", stop);
  }, [video, stop]);

  return { speed, handle, stop };
}
