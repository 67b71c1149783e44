// Deletion with undo: items are hidden at once, and deleted on the node when the notification disappears.

import { useSyncExternalStore } from "react";
import { messageOf } from "./errors";
import { notify, notifyUntil } from "../ui/notify";

interface Deletion {
  /** Without those that are kept after all. */
  ids: readonly string[];
  /** `keepalive`: the request must complete although the page closes. */
  send: (id: string, keepalive: boolean) => Promise<unknown>;
}

const PARALLEL_REQUESTS = 4;

let hidden: ReadonlySet<string> = new Set();
const pending = new Set<Deletion>();
const confirmed = new Set<string>();
/** Functions that complete a pending or running move to the trash. */
const trashing = new Set<() => Promise<void>>();
const listeners = new Set<() => void>();

function setHidden(next: ReadonlySet<string>) {
  hidden = next;
  for (const listener of listeners) listener();
}

/** Ids of hidden items, deleted or about to be. */
export function useDeletedIds(): ReadonlySet<string> {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => hidden,
  );
}

/** Ids of the hidden items that the node has deleted. */
export function confirmedDeletions(): string[] {
  return [...confirmed];
}

/** Shows items again that still exist after their deletion, or that were restored from the trash. */
export function unhide(ids: readonly string[]) {
  const next = new Set(hidden);
  for (const id of ids) {
    next.delete(id);
    confirmed.delete(id);
  }
  setHidden(next);
}

interface DeleteOptions extends Deletion {
  text: string;
  undo: string;
  /** Shown before the reason if the node rejects the request. */
  failed: string;
  onUndo?: (() => void) | undefined;
  /** Whether the items can be restored from the trash. */
  usesTrash?: boolean;
}

export function deleteWithUndo({ ids, send, text, undo, failed, onUndo, usesTrash }: DeleteOptions) {
  const deletion = { ids, send };
  pending.add(deletion);
  setHidden(new Set([...hidden, ...ids]));
  let sent: Promise<void> | undefined;
  const finish = async () => {
    close();
    await sent;
  };
  if (usesTrash) trashing.add(finish);
  const close = notifyUntil(text, {
    action: {
      name: undo,
      run: () => {
        pending.delete(deletion);
        trashing.delete(finish);
        unhide(ids);
        onUndo?.();
      },
    },
    onExpire: () => {
      if (pending.delete(deletion)) sent = sendAll(deletion, failed).finally(() => trashing.delete(finish));
    },
  });
}

/** Completes all moves to the trash, so that it lists them. Other deletions keep their undo. */
export async function finishTrashing(): Promise<void> {
  await Promise.all([...trashing].map((finish) => finish()));
}

/** Forgets the deletion of an item that was not sent yet, because the user wants the item after all. */
export function keep(id: string) {
  for (const deletion of pending) {
    if (!deletion.ids.includes(id)) continue;
    deletion.ids = deletion.ids.filter((each) => each !== id);
    unhide([id]);
  }
}

async function sendAll({ ids, send }: Deletion, failed: string) {
  const queue = [...ids];
  const refused: string[] = [];
  let problem = "";
  const sendNext = async () => {
    for (let id = queue.shift(); id !== undefined; id = queue.shift()) {
      try {
        await send(id, false);
        if (hidden.has(id)) confirmed.add(id);
      } catch (error) {
        refused.push(id);
        problem = messageOf(error);
      }
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, sendNext));
  if (refused.length === 0) return;
  unhide(refused);
  notify(`${failed} ${problem}`, { tone: "bad" });
}

// The user expects hidden items to be deleted, also if the page is closed before.
if (typeof addEventListener === "function") {
  addEventListener("pagehide", () => {
    for (const { ids, send } of pending) for (const id of ids) void send(id, true).catch(() => undefined);
    pending.clear();
  });
}
