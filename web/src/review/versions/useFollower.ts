// A second video element that stays in step with that of the player, and on the same frame while it rests.

import { useEffect, useRef, type RefObject } from "react";
import type { Video } from "../../api/types";
import { sourceOf } from "../../playback/streaming/source";
import { useHls } from "../../playback/streaming/useHls";
import { play } from "../../playback/player/useShuttle";
import { useVideoState } from "../../playback/player/useVideoState";
import { frameBeside, speedToFollow, type Side } from "./alignment";

/** What the player shows. */
export interface Main extends Side {
  element: RefObject<HTMLVideoElement | null>;
  frame: number;
  paused: boolean;
}

export function useFollower(main: Main, video: Video, own: Side, offset: number) {
  const element = useRef<HTMLVideoElement>(null);
  const source = sourceOf(video);
  const stream = useHls(element, source, true);
  const [{ frame }, { seek }] = useVideoState(element, own.rate, own.frames, {
    isOnDemand: source?.isOnDemand ?? false,
    first: source?.numbering?.first,
  });
  const target = frameBeside(main.frame, main, own, offset);

  useEffect(() => {
    const follower = element.current;
    const leader = main.element.current;
    if (!follower || !leader) return;
    if (main.paused) {
      follower.pause();
      seek(target);
      return;
    }
    const seconds = leader.currentTime + (offset * own.rate.den) / own.rate.num;
    // One version is longer than the other, or begins later.
    if (seconds < 0 || seconds >= own.frames * (own.rate.den / own.rate.num)) {
      follower.pause();
      return;
    }
    const speed = speedToFollow(seconds - follower.currentTime, leader.playbackRate);
    if (speed !== null) follower.playbackRate = speed;
    else if (!follower.seeking) follower.currentTime = seconds;
    if (follower.paused) void play(follower);
  }, [main.element, main.paused, target, offset, own.rate, own.frames, seek]);

  return { element, frame, problem: stream.problem, isRenderingSegment: stream.isRenderingSegment };
}
