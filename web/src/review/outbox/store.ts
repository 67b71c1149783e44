// The outbox: comments and replies that are waiting to be sent, kept in local storage.
//
// Each has its own storage key, so that two tabs never overwrite each other's.

import { useMemo, useSyncExternalStore } from "react";
import { useMe } from "../../access/api";
import type { Colour } from "../../api/types";
import type { NoteStroke } from "../drawings/useDrawing";

interface Text {
  text: string;
  author: string;
  shared: boolean;
}

export interface CommentBody extends Text {
  colour: Colour;
  in_frame: number;
  out_frame: number;
  strokes: NoteStroke[];
}

/** `thread` is the id of the comment that a reply belongs to. */
export type Message = { video: string } & (
  { thread: null; body: CommentBody } | { thread: string; body: Text }
);

export type Queued = Message & {
  /** The idempotency key of every attempt. */
  key: string;
  /** Id of the user who wrote it; `null` in a cluster without users. */
  user: string | null;
  /** Increases with each message. */
  order: number;
  /** The node's reason for refusing it. It is then sent again only on request. */
  refusal: string | null;
};

const PREFIX = "reelmesh-outbox:";

let cached: readonly Queued[] | null = null;
const listeners = new Set<() => void>();

function emit() {
  cached = null;
  for (const listener of listeners) listener();
}

function parse(stored: string | null): Queued[] {
  try {
    const item = JSON.parse(stored ?? "") as Queued;
    return typeof item.key === "string" && typeof item.body.text === "string" ? [item] : [];
  } catch {
    return [];
  }
}

/** The messages of all users and tabs, oldest first. */
export function readOutbox(): Queued[] {
  try {
    const keys = Array.from({ length: localStorage.length }, (_, index) => localStorage.key(index) ?? "");
    return keys
      .flatMap((key) => (key.startsWith(PREFIX) ? parse(localStorage.getItem(key)) : []))
      .sort((a, b) => a.order - b.order || (a.key < b.key ? -1 : 1));
  } catch {
    // The browser blocks storage.
    return [];
  }
}

/** Returns false if the browser's storage is blocked or full. */
export function store(item: Queued): boolean {
  try {
    localStorage.setItem(PREFIX + item.key, JSON.stringify(item));
  } catch {
    return false;
  }
  emit();
  return true;
}

export function discard(key: string) {
  localStorage.removeItem(PREFIX + key);
  emit();
}

/** Does nothing if the message has been sent or discarded in the meantime. */
export function setRefusal(key: string, refusal: string | null): boolean {
  const item = readOutbox().find((each) => each.key === key);
  return !item || store({ ...item, refusal });
}

globalThis.addEventListener?.("storage", ({ key }) => {
  if (key === null || key.startsWith(PREFIX)) emit();
});

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function snapshot(): readonly Queued[] {
  cached ??= readOutbox();
  return cached;
}

/** The messages of the signed-in user, for one video or for all. */
export function useOutbox(video?: string): readonly Queued[] {
  const all = useSyncExternalStore(subscribe, snapshot);
  const me = useMe().data;
  const user = me && (me.person?.id ?? null);
  return useMemo(
    () => all.filter((item) => item.user === user && (video === undefined || item.video === video)),
    [all, user, video],
  );
}
