// A note that is being written. It survives a reload.

import { useCallback, useState } from "react";
import { load, store } from "../storage";
import type { NewStroke } from "../types";

/** Frames that a note is about; `out` is the first one after them. */
export interface Pin {
  in: number;
  out: number;
}

export interface Draft {
  text: string;
  strokes: readonly NewStroke[];
  /** `null`: the frame at which the film rests. */
  pin: Pin | null;
}

export const EMPTY: Draft = { text: "", strokes: [], pin: null };

export const isEmpty = ({ text, strokes }: Draft) => text.trim() === "" && strokes.length === 0;

export function useDraft(link: string, video: string): [Draft, (part: Partial<Draft>) => void] {
  const key = `draft:${video}`;
  const [all, setAll] = useState<Readonly<Record<string, Draft>>>({});
  const draft = all[key] ?? load<Draft>(link, key) ?? EMPTY;
  const change = useCallback(
    (part: Partial<Draft>) =>
      setAll((old) => {
        const next = { ...(old[key] ?? load<Draft>(link, key) ?? EMPTY), ...part };
        store(link, key, isEmpty(next) ? null : next);
        return { ...old, [key]: next };
      }),
    [link, key],
  );
  return [draft, change];
}
