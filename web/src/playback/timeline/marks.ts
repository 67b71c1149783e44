// Pure: in and out points. The out point is the first frame after the range.

import type { Clip } from "../../api/types";

export interface Marks {
  in: number | null;
  /** One more than the frame at which O was pressed. */
  out: number | null;
}

export interface Range {
  in: number;
  out: number;
}

export const UNMARKED: Marks = { in: null, out: null };

/** Sets the first frame of the range, and clears an earlier out point. */
export function withIn(marks: Marks, frame: number): Marks {
  return { in: frame, out: marks.out !== null && marks.out > frame ? marks.out : null };
}

/** Sets the last frame of the range, and clears a later in point. */
export function withOut(marks: Marks, frame: number): Marks {
  return { in: marks.in !== null && marks.in <= frame ? marks.in : null, out: frame + 1 };
}

/** The marked range. A missing point is replaced with the start or end of the video. */
export function rangeOf(marks: Marks, frames: number): Range | null {
  if (marks.in === null && marks.out === null) return null;
  return { in: marks.in ?? 0, out: Math.min(marks.out ?? frames, frames) };
}

/** The range between both marks, if it contains the frame. Marks elsewhere may be left over from earlier work. */
export function markedAround(marks: Marks, frame: number): Range | null {
  if (marks.in === null || marks.out === null) return null;
  return frame >= marks.in && frame < marks.out ? { in: marks.in, out: marks.out } : null;
}

/** The label of a single frame, or those of the first and last frames of a range. */
export function placeText(range: Range, label: (frame: number) => string): string {
  return range.out - range.in > 1 ? `${label(range.in)} – ${label(range.out - 1)}` : label(range.in);
}

/** The marks around the subclip at this frame, the shortest if there are several, otherwise around the whole video. */
export function marksAround(
  clips: readonly Pick<Clip, "in_frame" | "out_frame">[],
  frame: number,
  frames: number,
): Marks {
  const [shortest] = clips
    .filter(({ in_frame, out_frame }) => frame >= in_frame && frame < out_frame)
    .sort((a, b) => a.out_frame - a.in_frame - (b.out_frame - b.in_frame));
  return shortest ? { in: shortest.in_frame, out: shortest.out_frame } : { in: 0, out: frames };
}

/**
 * The next or previous edit point: the first and last frames of the video, its subclips and the marked range. `null` if
 * there is none in this direction.
 */
export function editPoint(
  clips: readonly Pick<Clip, "in_frame" | "out_frame">[],
  marks: Marks,
  frames: number,
  frame: number,
  by: 1 | -1,
): number | null {
  const points = [0, frames - 1, ...clips.flatMap(({ in_frame, out_frame }) => [in_frame, out_frame - 1])];
  if (marks.in !== null) points.push(marks.in);
  if (marks.out !== null) points.push(marks.out - 1);
  points.sort((a, b) => a - b);
  return (by > 0 ? points.find((at) => at > frame) : points.findLast((at) => at < frame)) ?? null;
}

/** The range of a subclip whose first or last frame moves to `frame`; `null` if nothing would remain. */
export function trimmed(
  { in_frame, out_frame }: Pick<Clip, "in_frame" | "out_frame">,
  what: "in" | "out",
  frame: number,
): Range | null {
  const range = what === "in" ? { in: frame, out: out_frame } : { in: in_frame, out: frame + 1 };
  return range.in < range.out ? range : null;
}

/** Whether playback stops or loops after this frame. */
export function isAtEnd(frame: number, range: Range): boolean {
  return frame >= range.out - 1;
}

/** Suggests a name for a new subclip: the file name and an unused number. */
export function nameFor(filename: string, clips: readonly Pick<Clip, "name">[]): string {
  const stem = filename.replace(/\.[^.]+$/, "") || filename;
  const taken = new Set(clips.map(({ name }) => name));
  for (let number = clips.length + 1; ; number += 1) {
    const name = `${stem} ${String(number).padStart(2, "0")}`;
    if (!taken.has(name)) return name;
  }
}

/**
 * The next or previous subclip: in the order of the list if the current frame is in the chosen subclip, otherwise by
 * time.
 */
export function neighbour<C extends Pick<Clip, "id" | "in_frame" | "out_frame">>(
  clips: readonly C[],
  chosen: string | null,
  frame: number,
  by: 1 | -1,
): C | null {
  const at = clips.findIndex(
    ({ id, in_frame, out_frame }) => id === chosen && frame >= in_frame && frame < out_frame,
  );
  if (at >= 0) return clips[at + by] ?? null;
  // The list may have any order.
  const byTime = [...clips].sort((a, b) => a.in_frame - b.in_frame);
  return (
    (by > 0
      ? byTime.find(({ in_frame }) => in_frame > frame)
      : byTime.findLast(({ in_frame }) => in_frame < frame)) ?? null
  );
}
