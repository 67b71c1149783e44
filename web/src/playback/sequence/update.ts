// Hides the switch to an updated stream of a sequence. Loaded with hls.js.

import { frameAt, microseconds, middleOf } from "../timecode";
import type { Numbering } from "./numbers";

/** The held image is removed after this long, even if the new stream doesn't load. */
const HOLD_MS = 10_000;

/** Pure: the media time in the new stream that has the same frame number, or the nearest one. */
export function carriedPosition(seconds: number, from: Numbering | null, to: Numbering | null): number {
  if (!from || !to) return seconds;
  const number = from.first + frameAt(microseconds(seconds), from.rate, from.last - from.first + 1);
  return middleOf(Math.max(0, Math.min(number, to.last) - to.first), to.rate) / 1_000_000;
}

/** Covers the element with its current image until the next stream has one. It would be black in between. */
export function holdImage(element: HTMLVideoElement) {
  if (element.readyState < HTMLMediaElement.HAVE_CURRENT_DATA) return;
  const canvas = document.createElement("canvas");
  canvas.className = "held-image";
  canvas.width = element.videoWidth;
  canvas.height = element.videoHeight;
  // These position a compared version.
  canvas.style.cssText = element.style.cssText;
  Object.assign(canvas.dataset, element.dataset);
  canvas.getContext("2d")?.drawImage(element, 0, 0);
  element.after(canvas);
  const released = new AbortController();
  const release = () => {
    released.abort();
    canvas.remove();
  };
  const onImage = () => {
    if (element.seeking || element.readyState < HTMLMediaElement.HAVE_CURRENT_DATA) return;
    // The image reaches the screen one paint after the event.
    requestAnimationFrame(() => requestAnimationFrame(release));
  };
  for (const name of ["loadeddata", "seeked", "canplay"])
    element.addEventListener(name, onImage, { signal: released.signal });
  setTimeout(release, HOLD_MS);
}
