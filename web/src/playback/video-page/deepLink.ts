// Pure: places within a video, as its address names them: a frame, a range, a subclip or a comment. Times are frame
// numbers, which are exact at every frame rate.

import type { Range } from "../timeline/marks";

export type Place =
  | { kind: "frame"; frame: number }
  /** `out` is the first frame after the range, as in the API. */
  | ({ kind: "range" } & Range)
  | { kind: "clip"; id: string }
  | { kind: "comment"; id: string };

/** Frames outside the video are moved to its end. `null` if the address names no place. */
export function parsePlace(search: string, frames: number): Place | null {
  const parameters = new URLSearchParams(search);
  const number = (name: string) => {
    const text = parameters.get(name) ?? "";
    return /^\d{1,12}$/.test(text) ? Number(text) : null;
  };
  for (const kind of ["clip", "comment"] as const) {
    const id = parameters.get(kind);
    if (id) return { kind, id };
  }
  const last = Math.max(0, frames - 1);
  const [start, end, frame] = [number("in"), number("out"), number("frame")];
  if (start !== null && end !== null && start < end && start <= last)
    return { kind: "range", in: start, out: Math.min(end, frames) };
  return frame === null ? null : { kind: "frame", frame: Math.min(frame, last) };
}

/** The version with which an address compares the video. */
export function parseCompared(search: string): string | null {
  return new URLSearchParams(search).get("compare") || null;
}

export function withCompared(url: string, compared: string | null): string {
  if (compared === null) return url;
  return `${url}${url.includes("?") ? "&" : "?"}compare=${encodeURIComponent(compared)}`;
}

/** The address of a place. The first frame is where a video opens anyway. */
export function placeUrl(video: string, place: Place | null): string {
  const path = `/videos/${encodeURIComponent(video)}`;
  if (place === null) return path;
  switch (place.kind) {
    case "frame":
      return place.frame === 0 ? path : `${path}?frame=${place.frame}`;
    case "range":
      return `${path}?in=${place.in}&out=${place.out}`;
    default:
      return `${path}?${place.kind}=${encodeURIComponent(place.id)}`;
  }
}
