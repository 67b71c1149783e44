// A place in the top bar for the open page, so that a page which needs its height has one bar instead of two.

import { useSyncExternalStore, type ReactNode } from "react";
import { createPortal } from "react-dom";

let slot: HTMLElement | null = null;
const listeners = new Set<() => void>();

/** A stable `ref` callback. */
function setSlot(element: HTMLElement | null) {
  slot = element;
  for (const listener of listeners) listener();
}

export function PageBarSlot() {
  return <div className="page-bar" ref={setSlot} />;
}

/** Shows its children in the top bar. */
export function PageBar({ children }: { children: ReactNode }) {
  const target = useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => slot,
  );
  return target && createPortal(children, target);
}
