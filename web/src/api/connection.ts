// State of the event stream.

import { useEffect, useSyncExternalStore } from "react";

/** `silent`: the stream is open but delivers nothing, for example behind a buffering proxy. */
export type Connection = "connecting" | "live" | "silent" | "lost";

let connection: Connection = "connecting";
const listeners = new Set<() => void>();

/** Only `stream.ts` sets it. */
export function setConnection(next: Connection) {
  if (next === connection) return;
  connection = next;
  for (const listener of listeners) listener();
}

export function useConnection(): Connection {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => connection,
  );
}

export function isLive(): boolean {
  return connection === "live";
}

export function isLost(): boolean {
  return connection === "lost";
}

/** Events that only some pages need. */
export type Topic = "jobs" | "nodes";

/** The topics of the components that are shown, and what to call when there is one more. */
export const topics = { wanted: new Set<Topic>(), onAdd: (): void => undefined };

/** Subscribes to a topic while the component is shown. */
export function useTopic(topic: Topic) {
  useEffect(() => {
    topics.wanted.add(topic);
    topics.onAdd();
    return () => void topics.wanted.delete(topic);
  }, [topic]);
}
