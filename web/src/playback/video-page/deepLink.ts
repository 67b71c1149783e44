// Pure: the place in a video that a URL points to: a frame, a range, a subclip or a comment.
//
// Times are frame indexes, which are exact at every frame rate. URLs of an image sequence use its frame numbers instead,
// because the indexes shift when an earlier frame arrives. `first` is the number of its first frame.

import type { Range } from "../timeline/marks";

export type Place =
  | { kind: "frame"; frame: number }
  /** `out` is the first frame after the range, as in the API. */
  | ({ kind: "range" } & Range)
  | { kind: "clip"; id: string }
  | { kind: "comment"; id: string };

/** Frames outside the video are moved to its nearest end. `null` if the address names no place. */
export function parsePlace(search: string, frames: number, first?: number): Place | null {
  const parameters = new URLSearchParams(search);
  const index = (name: string) => {
    const [text, number] = [parameters.get(name) ?? "", parameters.get(`${name}_number`) ?? ""];
    if (first !== undefined && /^-?\d{1,12}$/.test(number)) return Math.max(0, Number(number) - first);
    return /^\d{1,12}$/.test(text) ? Number(text) : null;
  };
  for (const kind of ["clip", "comment"] as const) {
    const id = parameters.get(kind);
    if (id) return { kind, id };
  }
  const last = Math.max(0, frames - 1);
  const [start, end, frame] = [index("in"), index("out"), index("frame")];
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
export function placeUrl(video: string, place: Place | null, first?: number): string {
  const path = `/videos/${encodeURIComponent(video)}`;
  if (place === null) return path;
  const parameter = (name: string, index: number) =>
    first === undefined ? `${name}=${index}` : `${name}_number=${first + index}`;
  switch (place.kind) {
    case "frame":
      return place.frame === 0 && first === undefined ? path : `${path}?${parameter("frame", place.frame)}`;
    case "range":
      return `${path}?${parameter("in", place.in)}&${parameter("out", place.out)}`;
    default:
      return `${path}?${place.kind}=${encodeURIComponent(place.id)}`;
  }
}
