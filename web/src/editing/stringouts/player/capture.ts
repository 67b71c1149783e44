// Takes a frame from a video element, together with its frame number.
//
// An element advances on another thread, so the frame that a script copies can be newer than any that was reported
// before. A `VideoFrame` has its own timestamp and, unlike the decoders of WebCodecs, needs no secure context. In
// browsers without it or its timestamps, the number comes from the media clock.

import type { FrameRate } from "../../../api/types";

export interface Capture {
  image: VideoFrame | HTMLCanvasElement;
  frame: number;
  /** Whether `frame` comes from the image itself. */
  isExact: boolean;
}

/** Some browsers stamp a `VideoFrame` with 0 or the media clock. Set when one has the start time of a frame. */
let hasTimestamps = false;

export const secondsOf = (frames: number, { num, den }: FrameRate): number => (frames * den) / num;
export const framesIn = (seconds: number, { num, den }: FrameRate): number => (seconds * num) / den;

/** `null` if the element has no frame. The result must be released. */
export function capture(element: HTMLVideoElement, rate: FrameRate): Capture | null {
  if (element.seeking || element.readyState < element.HAVE_CURRENT_DATA) return null;
  const { currentTime } = element;
  const image = copyFrame(element);
  if (!image) return null;
  if ("timestamp" in image) {
    const frame = Math.round(framesIn(image.timestamp / 1e6, rate));
    const errorUs = Math.abs(image.timestamp - secondsOf(frame, rate) * 1e6);
    const clockUs = Math.abs(image.timestamp - currentTime * 1e6);
    hasTimestamps ||= frame > 0 && errorUs < 100 && clockUs > 1000;
    if (hasTimestamps) return { image, frame, isExact: true };
  }
  return { image, frame: Math.floor(framesIn(currentTime, rate)), isExact: false };
}

export function release(captured: Capture | null): void {
  if (!captured) return;
  if ("close" in captured.image) captured.image.close();
  else captured.image.width = 0;
}

function copyFrame(element: HTMLVideoElement): Capture["image"] | null {
  try {
    return new VideoFrame(element);
  } catch (error) {
    if (error instanceof DOMException && error.name === "InvalidStateError") return null;
    // The browser has no `VideoFrame`, or plays another origin's stream natively.
    const canvas = document.createElement("canvas");
    [canvas.width, canvas.height] = [element.videoWidth, element.videoHeight];
    canvas.getContext("2d")?.drawImage(element, 0, 0);
    return canvas.width > 0 ? canvas : null;
  }
}
