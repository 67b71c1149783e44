// What was typed or marked on a video and not saved yet. The browser keeps it for each video, over navigation and reloads.

import { useCallback, useState } from "react";

export interface Draft {
  /** By what the text is for, such as `comment` or `reply:ID`. */
  texts: Readonly<Record<string, string>>;
  /** The marked range; `out` is the first frame after it. */
  marks: { in: number | null; out: number | null } | null;
  savedAtMs: number;
}

const PREFIX = "reelmesh-draft:";
/** Older drafts are forgotten, and so are those beyond this number. */
const KEPT_MS = 60 * 24 * 3600_000;
const DRAFTS_MAX = 200;

const EMPTY: Draft = { texts: {}, marks: null, savedAtMs: 0 };

/** Pure: a draft as it was stored. Anything else is an empty one. */
export function parseDraft(stored: string | null): Draft {
  try {
    const { texts, marks, savedAtMs } = JSON.parse(stored ?? "") as Partial<Draft>;
    const isFrame = (at: unknown) => at === null || Number.isSafeInteger(at);
    return {
      texts: Object.fromEntries(Object.entries(texts ?? {}).filter(([, text]) => typeof text === "string")),
      marks: marks && isFrame(marks.in) && isFrame(marks.out) ? marks : null,
      savedAtMs: Number(savedAtMs) || 0,
    };
  } catch {
    return EMPTY;
  }
}

/** Pure: whether there is nothing to keep. */
export function isEmptyDraft({ texts, marks }: Draft): boolean {
  return Object.keys(texts).length === 0 && (marks === null || (marks.in === null && marks.out === null));
}

/** Pure: the keys of drafts that are too old or too many. */
export function surplus(
  drafts: readonly (readonly [key: string, savedAtMs: number])[],
  nowMs: number,
): string[] {
  return [...drafts]
    .sort(([, a], [, b]) => b - a)
    .filter(([, savedAtMs], index) => index >= DRAFTS_MAX || nowMs - savedAtMs > KEPT_MS)
    .map(([key]) => key);
}

/** `null` if the browser blocks storage. */
function storage(): Storage | null {
  try {
    return localStorage;
  } catch {
    return null;
  }
}

export function readDraft(video: string): Draft {
  return parseDraft(storage()?.getItem(PREFIX + video) ?? null);
}

function change(video: string, part: Partial<Draft>) {
  const next = { ...readDraft(video), ...part, savedAtMs: Date.now() };
  try {
    if (isEmptyDraft(next)) storage()?.removeItem(PREFIX + video);
    else storage()?.setItem(PREFIX + video, JSON.stringify(next));
  } catch {
    // The storage is full: the text stays on the page only.
  }
}

export function saveDraftMarks(video: string, marks: Draft["marks"]) {
  change(video, { marks });
}

export function saveDraftText(video: string, key: string, text: string) {
  const { [key]: _, ...others } = readDraft(video).texts;
  change(video, { texts: text.trim() === "" ? others : { ...others, [key]: text } });
}

/** The state of a text field that survives until it is saved. */
export function useDraftText(
  video: string,
  key: string,
  initial = "",
): [text: string, setText: (text: string) => void] {
  const [text, setText] = useState(() => readDraft(video).texts[key] ?? initial);
  const set = useCallback(
    (next: string) => {
      setText(next);
      saveDraftText(video, key, next === initial ? "" : next);
    },
    [video, key, initial],
  );
  return [text, set];
}

/** Removes old drafts. Called once for each visit. */
export function cleanDrafts(nowMs: number) {
  const store = storage();
  if (!store) return;
  const keys = Array.from({ length: store.length }, (_, index) => store.key(index) ?? "");
  const drafts = keys
    .filter((key) => key.startsWith(PREFIX))
    .map((key) => [key, parseDraft(store.getItem(key)).savedAtMs] as const);
  for (const key of surplus(drafts, nowMs)) store.removeItem(key);
}
