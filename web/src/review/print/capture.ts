// Takes pictures of single frames from a video element, and only of those that were asked for.

import type { FrameRate } from "../../api/types";
import { frameAt, microseconds, middleOf } from "../../playback/timecode";

/** Wide enough for half a page at 200 dots per inch. */
const WIDTH_MAX = 1280;
/** A browser may stop at another frame while data after it is missing. Each delay is longer than the one before by this. */
const TRIES = 8;
const RETRY_DELAY_MS = 80;
/** A browser reports no new picture if the old one stays. */
const SAME_PICTURE_MS = 300;

export interface Film {
  element: HTMLVideoElement;
  rate: FrameRate;
  frames: number;
}

/** A picture of exactly this frame; `null` if the browser does not stop there, or the work was aborted. */
export async function capture(
  film: Film,
  frame: number,
  signal: AbortSignal,
  encode = drawn,
): Promise<Blob | null> {
  for (let attempt = 0; attempt < TRIES && !signal.aborted; attempt += 1) {
    if (attempt > 0) await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS * attempt));
    const shown = await seek(film, frame, signal);
    if (shown === frame) return signal.aborted ? null : encode(film.element);
  }
  return null;
}

/** Goes to a frame, and returns the one that is visible then. */
function seek({ element, rate, frames }: Film, frame: number, signal: AbortSignal): Promise<number | null> {
  return new Promise((resolve) => {
    const stopped = new AbortController();
    let callback = 0;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const finish = (seconds: number | null) => {
      stopped.abort();
      clearTimeout(timer);
      if (hasFrameCallback) element.cancelVideoFrameCallback(callback);
      resolve(seconds === null ? null : frameAt(microseconds(seconds), rate, frames));
    };
    const hasFrameCallback = "requestVideoFrameCallback" in element;
    const onFrame = (_now: number, { mediaTime }: VideoFrameCallbackMetadata) => {
      // Still the picture from before.
      if (element.seeking) callback = element.requestVideoFrameCallback(onFrame);
      else finish(mediaTime);
    };
    const onSeeked = () => {
      timer = setTimeout(() => finish(element.currentTime), hasFrameCallback ? SAME_PICTURE_MS : 0);
    };
    signal.addEventListener("abort", () => finish(null), { signal: stopped.signal });
    element.addEventListener("seeked", onSeeked, { signal: stopped.signal });
    element.currentTime = middleOf(frame, rate) / 1_000_000;
    if (hasFrameCallback) callback = element.requestVideoFrameCallback(onFrame);
  });
}

function drawn(element: HTMLVideoElement): Promise<Blob | null> {
  const { videoWidth, videoHeight } = element;
  const canvas = document.createElement("canvas");
  canvas.width = Math.min(videoWidth, WIDTH_MAX);
  canvas.height = Math.round((canvas.width * videoHeight) / Math.max(1, videoWidth));
  canvas.getContext("2d")?.drawImage(element, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", 0.9));
}
