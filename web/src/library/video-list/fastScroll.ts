// Defers images during fast scrolling. They would pass unseen, and loading and decoding them would make the scrolling
// less smooth.

import { useEffect, useState } from "react";

/** Scrolling is fast if the window is replaced within this time. */
const WINDOW_MS = 300;
/** After this pause, a scroll event is a separate jump, for example to the end of the page. */
const PAUSE_MS = 200;

/** Pure: whether scrolling by `pixels` in `elapsedMs` is too fast for images to be seen. */
export function isFastScroll(pixels: number, elapsedMs: number, viewHeight: number): boolean {
  return elapsedMs <= PAUSE_MS && Math.abs(pixels) * WINDOW_MS > viewHeight * elapsedMs;
}

let last = { top: 0, atMs: -Infinity };
let settleTimer: ReturnType<typeof setTimeout> | undefined;
const waiting = new Set<() => void>();

function settle() {
  settleTimer = undefined;
  for (const onSettled of waiting) onSettled();
  waiting.clear();
}

if (typeof document !== "undefined") {
  const onScroll = ({ timeStamp }: Event) => {
    const top = scrollY;
    const isFast = isFastScroll(top - last.top, timeStamp - last.atMs, innerHeight);
    last = { top, atMs: timeStamp };
    if (!isFast) return;
    clearTimeout(settleTimer);
    settleTimer = setTimeout(settle, PAUSE_MS);
  };
  document.addEventListener("scroll", onScroll, { passive: true });
}

/** False for components mounted during fast scrolling, until it ends. */
export function useScrollSettled(): boolean {
  const [isSettled, setSettled] = useState(() => settleTimer === undefined);
  useEffect(() => {
    if (isSettled) return;
    const onSettled = () => setSettled(true);
    waiting.add(onSettled);
    return () => void waiting.delete(onSettled);
  }, [isSettled]);
  return isSettled;
}
