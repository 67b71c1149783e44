// Notifications that disappear after a while, and their timers.

import { useSyncExternalStore } from "react";

export interface Toast {
  id: number;
  text: string;
  tone: "plain" | "warn" | "bad";
  action: { name: string; run: () => void } | null;
  /** Where one can read more. */
  link: { name: string; to: string } | null;
  leftMs: number;
  /** The ID of the dialog that shows it. Without one, the page does. */
  dialog: string | undefined;
  /** Called when the notification disappears without its action being used. */
  onExpire: (() => void) | null;
}

/** Long enough to read the text and to reach the button. Paused while the pointer or the focus is there. */
const VISIBLE_MS = 8000;
const TICK_MS = 250;

let toasts: readonly Toast[] = [];
/** The IDs of the open dialogs, with the topmost last. */
let dialogs: readonly string[] = [];
let lastId = 0;
let isPaused = false;
let timer: ReturnType<typeof setInterval> | undefined;
const listeners = new Set<() => void>();

function setToasts(next: readonly Toast[]) {
  toasts = next;
  if (next.length > 0) timer ??= setInterval(tick, TICK_MS);
  else {
    clearInterval(timer);
    timer = undefined;
    isPaused = false;
  }
  for (const listener of listeners) listener();
}

function tick() {
  if (isPaused) return;
  for (const toast of toasts) toast.leftMs -= TICK_MS;
  const expired = toasts.filter(({ leftMs }) => leftMs <= 0);
  if (expired.length === 0) return;
  setToasts(toasts.filter(({ leftMs }) => leftMs > 0));
  for (const toast of expired) toast.onExpire?.();
}

export function useToasts(): readonly Toast[] {
  return useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => toasts,
  );
}

export function notify(
  text: string,
  part: Partial<Pick<Toast, "tone" | "action" | "link" | "onExpire">> = {},
) {
  const toast = {
    id: ++lastId,
    text,
    tone: "plain" as const,
    action: null,
    link: null,
    onExpire: null,
    dialog: dialogs.at(-1),
    ...part,
  };
  // At most four are visible: the oldest makes room.
  const surplus = toasts.length >= 4 ? toasts[0] : undefined;
  setToasts([...toasts.filter((each) => each !== surplus), { ...toast, leftMs: VISIBLE_MS }]);
  surplus?.onExpire?.();
}

/**
 * Sends new notifications to a modal dialog, because the page behind it is blurred and inert.
 * Call the result when the dialog closes, to pass them on to the dialog or page below.
 */
export function captureToasts(dialog: string): () => void {
  dialogs = [...dialogs, dialog];
  return () => {
    dialogs = dialogs.filter((each) => each !== dialog);
    // A removed element gets no `pointerleave`.
    isPaused = false;
    setToasts(
      toasts.map((toast) => (toast.dialog === dialog ? { ...toast, dialog: dialogs.at(-1) } : toast)),
    );
  };
}

/** Closes a notification early, as if it had expired. */
export function dismiss(id: number) {
  const toast = toasts.find((each) => each.id === id);
  setToasts(toasts.filter((each) => each.id !== id));
  toast?.onExpire?.();
}

export function runAction(id: number) {
  const toast = toasts.find((each) => each.id === id);
  setToasts(toasts.filter((each) => each.id !== id));
  toast?.action?.run();
}

/** Runs the action of the newest notification that has one. Returns whether there was any. */
export function runLatestAction(): boolean {
  const toast = toasts.findLast(({ action }) => action !== null);
  if (toast) runAction(toast.id);
  return toast !== undefined;
}

/** Stops or restarts the timers of all notifications. */
export function pauseToasts(pause: boolean) {
  isPaused = pause;
}

/** Shows a notification, and returns a function that closes it. */
export function notifyUntil(...args: Parameters<typeof notify>): () => void {
  notify(...args);
  const id = lastId;
  return () => dismiss(id);
}
