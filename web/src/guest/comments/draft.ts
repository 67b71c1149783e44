// A note that is being written. It survives a reload.

import { useCallback, useState } from "react";
import { load, store } from "../storage";
import type { NewStroke } from "../types";
import { shifted } from "../../playback/sequence/numbers";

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
  /** The revision of the timeline that the pin and the strokes refer to. */
  revision?: string | undefined;
}

export const EMPTY: Draft = { text: "", strokes: [], pin: null };

export const isEmpty = ({ text, strokes }: Draft) => text.trim() === "" && strokes.length === 0;

const withShift = (draft: Draft, by: number) => ({ ...draft, pin: draft.pin && shifted(draft.pin, by) });

/** After a timeline is edited, the same frame can show another shot, so only the text is kept. */
const inRevision = (draft: Draft, revision: string | undefined): Draft =>
  draft.revision === revision ? draft : { ...draft, strokes: [], pin: null };

/** `first`: the number of the frame at index 0. */
export function useDraft(
  link: string,
  video: string,
  first: number,
  revision: string | undefined,
): [Draft, (part: Partial<Draft>) => void] {
  const key = `draft:${video}`;
  const [all, setAll] = useState<Readonly<Record<string, Draft>>>({});
  const draft = withShift(inRevision(all[key] ?? load<Draft>(link, key) ?? EMPTY, revision), -first);
  const change = useCallback(
    (part: Partial<Draft>) =>
      setAll((old) => {
        const current = withShift(inRevision(old[key] ?? load<Draft>(link, key) ?? EMPTY, revision), -first);
        const next = withShift({ ...current, ...part, revision }, first);
        store(link, key, isEmpty(next) ? null : next);
        return { ...old, [key]: next };
      }),
    [link, key, first, revision],
  );
  return [draft, change];
}
