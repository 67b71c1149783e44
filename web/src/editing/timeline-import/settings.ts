// How somebody makes subclips and lists of cut lists, which the browser keeps.

import { useState } from "react";

export interface Settings {
  /** Frames before and after each cut. */
  handles: number;
  media: "originals" | "proxies";
  folder: string;
}

const KEY = "reelmesh-import";
export const HANDLES_MAX = 10_000;

/** Pure: settings as they were stored. Anything else is the default. */
export function parseSettings(stored: string | null): Settings {
  let known: Partial<Settings> | null = null;
  try {
    known = JSON.parse(stored ?? "null") as Partial<Settings> | null;
  } catch {
    // Written by something else.
  }
  const { handles, media, folder } = known ?? {};
  return {
    handles: parseHandles(String(handles)) ?? 0,
    media: media === "proxies" ? media : "originals",
    folder: typeof folder === "string" ? folder : "",
  };
}

/** Pure: a typed number of frames; `null` if it is none. */
export function parseHandles(typed: string): number | null {
  return /^\d{1,5}$/.test(typed.trim()) ? Math.min(HANDLES_MAX, Number(typed)) : null;
}

function read(): Settings {
  try {
    return parseSettings(localStorage.getItem(KEY));
  } catch {
    // Storage is blocked.
    return parseSettings(null);
  }
}

export function useSettings(): [Settings, (part: Partial<Settings>) => void] {
  const [settings, setSettings] = useState(read);
  const change = (part: Partial<Settings>) => {
    const next = { ...settings, ...part };
    setSettings(next);
    try {
      localStorage.setItem(KEY, JSON.stringify(next));
    } catch {
      // The choice lasts as long as the page.
    }
  };
  return [settings, change];
}
