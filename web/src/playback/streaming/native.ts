// Moves a stream that the browser plays natively to a renewed URL.

/** Changing the URL interrupts playback, so it waits for one of these. The last two follow when the old grant expires. */
const INTERRUPTIONS = ["pause", "waiting", "error"];

/** Returns a function to call when `url` has changed. The position and the playback state are kept. */
export function followUrl(element: HTMLVideoElement, url: () => string, signal: AbortSignal): () => void {
  let isOutdated = false;
  const reload = () => {
    if (!isOutdated) return;
    isOutdated = false;
    const { currentTime, paused } = element;
    element.src = url();
    element.currentTime = currentTime;
    if (!paused) element.play().catch(() => undefined);
  };
  for (const name of INTERRUPTIONS) element.addEventListener(name, reload, { signal });
  return () => {
    isOutdated = true;
    // If the renewal is late, playback has already stalled and no further event follows.
    if (element.paused || element.error || element.readyState < element.HAVE_FUTURE_DATA) reload();
  };
}
