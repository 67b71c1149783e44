// One short message at a time, which can have a button to undo what it tells.

import { useEffect } from "react";
import { Cell, useValue } from "./cell";
import { W } from "./i18n";

interface Toast {
  text: string;
  undo: (() => void) | null;
  /** For mistakes and refusals, which stay longer. */
  isBad: boolean;
}

/** Long enough to read it and to reach the button. */
export const UNDO_MS = 8000;
const BAD_MS = 20_000;

const current = new Cell<Toast | null>(null);

export function tell(text: string, undo: (() => void) | null = null, isBad = false) {
  current.set({ text, undo, isBad });
}

/** Closes the toast if it still shows this text. */
export function dismiss(text: string) {
  if (current.get()?.text === text) current.set(null);
}

export function Toasts() {
  const toast = useValue(current);
  useEffect(() => {
    if (!toast) return;
    const timer = setTimeout(() => current.set(null), toast.isBad ? BAD_MS : UNDO_MS);
    return () => clearTimeout(timer);
  }, [toast]);
  return (
    <div className="toasts" role="status">
      {toast && (
        <div className={`toast${toast.isBad ? " toast-bad" : ""}`}>
          <p>{toast.text}</p>
          <button
            className="button"
            type="button"
            onClick={() => {
              current.set(null);
              toast.undo?.();
            }}
          >
            {toast.undo ? W.undo : W.close}
          </button>
        </div>
      )}
    </div>
  );
}
