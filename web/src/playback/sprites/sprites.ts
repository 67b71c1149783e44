// Pure: finds thumbnails in sprite sheets.

import type { components } from "../../api/generated";
import type { FrameRate } from "../../api/types";

export type Sprites = components["schemas"]["Sprites"];
export type Sprite = components["schemas"]["Sprite"];

/** Whether the thumbnails reach as far as `frame`. They end early while the video is rendering. */
export function hasFrame({ cells }: Pick<Sprites, "cells">, frame: number, rate: FrameRate): boolean {
  return frame * 1000 * rate.den < (cells.at(-1)?.end_ms ?? 0) * rate.num;
}

/** The thumbnail at a position from 0 to 1. */
export function cellAt({ cells }: Pick<Sprites, "cells">, position: number): Sprite | null {
  const at = Math.floor(Math.max(0, Math.min(1, position)) * cells.length);
  return cells[Math.min(at, cells.length - 1)] ?? null;
}

/** The thumbnail nearest to a frame. */
export function cellNear({ cells }: Pick<Sprites, "cells">, frame: number): Sprite | null {
  let low = 0;
  let high = cells.length - 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((cells[middle]?.frame ?? 0) < frame) low = middle + 1;
    else high = middle;
  }
  const [before, after] = [cells[low - 1], cells[low]];
  if (!before || !after) return after ?? before ?? null;
  return frame - before.frame < after.frame - frame ? before : after;
}
