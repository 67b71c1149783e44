// What this browser remembers of looks: the choices of people who may not choose for everybody.

import type { ChosenLook } from "../../api/types";

/** A look, or "off", by `keyOf`. The newest come last. */
export type Memory = Readonly<Record<string, string>>;

const KEY = "reelmesh-looks";
/** More choices than this are forgotten, oldest first. */
const CHOICES_MAX = 500;

/** A choice counts until everybody gets another look. */
const keyOf = (video: string, everybodys: ChosenLook | null) => `${video}:${everybodys?.look ?? ""}`;

/** Pure: `null` forgets the choice. */
export function withChoice(memory: Memory, key: string, look: string | null): Memory {
  const { [key]: _, ...others } = memory;
  if (look === null) return others;
  return { ...Object.fromEntries(Object.entries(others).slice(1 - CHOICES_MAX)), [key]: look };
}

/** Pure: what was stored, without anything that is no choice. */
export function parseMemory(stored: string | null): Memory {
  try {
    const entries = Object.entries(JSON.parse(stored ?? "{}") as object);
    return Object.fromEntries(entries.filter(([, look]) => typeof look === "string"));
  } catch {
    return {};
  }
}

/** Choices that could not be stored count until the page is left. */
let unsaved: Memory | null = null;

function read(): Memory {
  if (unsaved) return unsaved;
  try {
    return parseMemory(localStorage.getItem(KEY));
  } catch {
    // Storage is blocked.
    return {};
  }
}

export function recall(video: string, everybodys: ChosenLook | null): string | null {
  return read()[keyOf(video, everybodys)] ?? null;
}

export function remember(video: string, everybodys: ChosenLook | null, look: string | null) {
  const next = withChoice(read(), keyOf(video, everybodys), look);
  try {
    localStorage.setItem(KEY, JSON.stringify(next));
    unsaved = null;
  } catch {
    unsaved = next;
  }
}
