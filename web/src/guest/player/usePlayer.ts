// What the player of a guest does: it plays, seeks to the frame, and answers keys.

import { useCallback, useEffect, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { firstInteraction } from "../../lib/input/firstInteraction";
import { useKeys } from "../../playback/player/hooks";
import type { Action } from "../../playback/shortcuts/keys";
import { framesPerSecond } from "../../playback/timecode";
import { pause as pauseElement, useShuttle } from "../../playback/player/useShuttle";
import { useVideoState } from "../../playback/player/useVideoState";
import type { Cell } from "../cell";
import { W } from "../i18n";
import type { Engine } from "./engine";
import type { Film } from "../video";
import { useMarkedFullscreen } from "./Watermark";

/** What the rest of the page can ask of the player. */
export interface PlayerHandle {
  film: string;
  element: HTMLVideoElement | null;
  /** The frame on the screen. */
  frame: () => number;
  /** Goes to a frame without a stop. */
  seek: (frame: number) => void;
  /** Stops at a frame. */
  show: (frame: number) => void;
  play: () => void;
  pause: () => void;
}

export interface PlayerOptions {
  film: Film;
  root: RefObject<HTMLDivElement | null>;
  handle: Cell<PlayerHandle | null>;
  /** The frame at which the film rests. */
  rest: Cell<number>;
  /** Called when the guest moves the film, and not the page. */
  onMoved: () => void;
  /** Keys that are not about playing. */
  onAction: (action: Action, frame: number) => void;
}

export function usePlayer({ film, root, handle, rest, onMoved, onAction }: PlayerOptions) {
  const video = useRef<HTMLVideoElement>(null);
  const engine = useRef<Engine | null>(null);
  const { rate, url, first, end, isCut, numbering } = film;
  /** The frame of the film at which the stream begins. */
  const [offset, setOffset] = useState(isCut ? first : 0);
  const [problem, setProblem] = useState<"network" | "decode" | null>(null);
  const [isOnDemand, setOnDemand] = useState(false);
  const [isRenderingSegment, setRenderingSegment] = useState(false);
  const [isUnavailable, setUnavailable] = useState(false);
  const [attempt, setAttempt] = useState(0);
  const frames = Math.max(1, end - offset);

  const latest = useRef({ url, numbering });
  // biome-ignore lint/correctness/useExhaustiveDependencies: the numbering describes the stream at the URL.
  useLayoutEffect(() => {
    latest.current = { url, numbering };
    if (url) engine.current?.renew(url, numbering);
  }, [url]);
  const isPlayable = url !== null;
  // biome-ignore lint/correctness/useExhaustiveDependencies: another attempt starts over.
  useEffect(() => {
    const element = video.current;
    if (!element || !isPlayable) return;
    let isStopped = false;
    // The largest script of the page, so it comes after the first picture.
    void firstInteraction()
      .then(() => import("./engine"))
      .then(
        ({ feed }) => {
          if (isStopped || !latest.current.url) return;
          engine.current = feed(element, latest.current.url, latest.current.numbering, {
            onProblem: setProblem,
            onPlaylist: setOnDemand,
            onRendering: setRenderingSegment,
            // The reason describes the cluster, which means nothing to a guest.
            onFailure: (reason) => setUnavailable(reason !== null),
            onStart: (seconds) => {
              if (isCut) setOffset(first - Math.round((seconds * rate.num) / rate.den));
            },
          });
        },
        () => setProblem("network"),
      );
    return () => {
      isStopped = true;
      engine.current?.stop();
      engine.current = null;
    };
  }, [isPlayable, isCut, first, rate.num, rate.den, attempt]);

  const [state, { seek: seekStream, ...seeker }] = useVideoState(video, rate, frames, {
    isOnDemand,
    // The stream of a subclip starts at its own frames, wherever the sequence does.
    first: isCut ? undefined : numbering?.first,
  });
  const position = state.frame + offset;
  const frame = Math.max(first, Math.min(end - 1, position));
  const { paused } = state;

  const shuttle = useShuttle(video, (direction) => act({ kind: "frames", by: direction }), seeker.release);
  const fullscreen = useMarkedFullscreen(root, film);
  /** The target of a seek from before the stream had loaded. */
  const earlyTarget = useRef<number | null>(null);
  const seek = useCallback(
    (to: number) => {
      earlyTarget.current = video.current?.readyState ? null : to;
      seekStream(Math.max(first, Math.min(end - 1, to)) - offset);
    },
    [seekStream, first, end, offset],
  );
  // The offset of a subclip's stream is known only once its playlist is loaded.
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new offset moves the target.
  useLayoutEffect(() => {
    if (earlyTarget.current !== null && !video.current?.readyState) seek(earlyTarget.current);
  }, [offset]);
  const play = () => {
    const element = video.current;
    if (!element) return;
    if (frame >= end - 1) seek(first);
    element.play().catch(() => undefined);
  };
  const pause = () => {
    shuttle.stop();
    pauseElement(video.current);
  };
  const toggle = () => {
    onMoved();
    if (paused && shuttle.speed === 0) play();
    else pause();
  };

  const here = useRef(frame);
  here.current = frame;
  useLayoutEffect(() => {
    if (paused) rest.set(frame);
  }, [paused, frame, rest]);
  // Methods of this drawing; their callers ask for the newest ones.
  useLayoutEffect(() => {
    handle.set({
      film: film.id,
      element: video.current,
      frame: () => seekTarget() ?? here.current,
      seek,
      play,
      pause,
      show: (to) => {
        pause();
        seek(to);
      },
    });
  });
  const seekTarget = () => {
    const target = seeker.target();
    return target === null ? null : target + offset;
  };

  // A subclip's stream has whole segments. Playback can pass either point before it pauses, so a seek returns to it.
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new position or a start can leave the subclip.
  useLayoutEffect(() => {
    const isAtEnd = position >= end - 1;
    if (!isCut || !video.current?.readyState || (position >= first && !isAtEnd)) return;
    if (isAtEnd || shuttle.speed < 0) pause();
    seek(frame);
  }, [position, paused]);

  const act = (action: Action) => {
    const element = video.current;
    if (!element) return;
    const at = seekTarget() ?? frame;
    const move = (to: number) => {
      onMoved();
      seek(to);
    };
    switch (action.kind) {
      case "toggle":
        return toggle();
      case "stop":
        onMoved();
        return shuttle.handle({ kind: "stop" });
      case "shuttle":
        onMoved();
        // While it plays, the first L doubles the speed.
        if (shuttle.speed === 0 && !paused && action.direction > 0 && !action.repeat)
          shuttle.handle({ ...action, kind: "press" });
        return shuttle.handle({ ...action, kind: "press" });
      case "frames":
        pause();
        return move(at + action.by);
      case "seconds":
        return move(at + action.by * framesPerSecond(rate));
      case "edge":
        return move(action.end ? end - 1 : first);
      case "tenth":
        return move(first + Math.floor(((end - first) * action.of) / 10));
      case "fullscreen":
        return fullscreen.toggle();
      case "mute":
        element.muted = !element.muted;
        return;
      case "volume":
        element.volume = Math.max(0, Math.min(1, element.volume + action.by / 100));
        return;
      default:
        return onAction(action, frame);
    }
  };
  useKeys(act, (isStopKey) => shuttle.handle({ kind: isStopKey ? "unstop" : "release" }));

  const resumes = useRef(false);
  return {
    video,
    state,
    frame,
    problem: problem === null ? (isUnavailable ? W.unavailable : null) : W[problem],
    isRenderingSegment,
    speed: shuttle.speed,
    fullscreen,
    act,
    toggle,
    seek: (to: number) => {
      onMoved();
      seek(to);
    },
    /** Stops while the playhead is dragged. */
    hold: (isHeld: boolean) => {
      const element = video.current;
      if (isHeld) {
        resumes.current = element ? !element.paused : false;
        element?.pause();
      } else if (resumes.current) play();
    },
    retry: () => {
      setProblem(null);
      setAttempt((count) => count + 1);
    },
  };
}
