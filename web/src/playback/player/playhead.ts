// The frame at which the video rests, for components beside the player. They are not drawn anew while it plays.

import { useState, useSyncExternalStore } from "react";

export interface Playhead {
  frame: () => number;
  rest: (frame: number) => void;
  subscribe: (listener: () => void) => () => void;
}

export function createPlayhead(): Playhead {
  let at = 0;
  const listeners = new Set<() => void>();
  return {
    frame: () => at,
    rest: (frame) => {
      if (frame === at) return;
      at = frame;
      for (const listener of listeners) listener();
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

export function usePlayhead(): Playhead {
  return useState(createPlayhead)[0];
}

export function useRestingFrame({ subscribe, frame }: Playhead): number {
  return useSyncExternalStore(subscribe, frame);
}
