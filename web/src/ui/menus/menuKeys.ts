// The keyboard and pointer behaviour that all menus share.

import type { KeyboardEvent } from "react";

export const MENU_ITEMS = "[role^=menuitem]";

/** Handles a key in an element with the role `menu`. */
export function onMenuKey(event: KeyboardEvent, close: () => void) {
  const { key } = event;
  const items = [...event.currentTarget.querySelectorAll<HTMLElement>(MENU_ITEMS)];
  const at = items.indexOf(document.activeElement as HTMLElement);
  const next = { ArrowDown: (at + 1) % items.length, ArrowUp: Math.max(at, 0) - 1, Home: 0, End: -1 }[key];
  if (next !== undefined) items.at(next)?.focus();
  else if (key === "Escape" || key === "Tab") close();
  else if (key !== "Enter" && key !== " ") return;
  // The surrounding components must not handle these keys too.
  event.stopPropagation();
  if (next !== undefined || key === "Escape") event.preventDefault();
}

/** Calls `listener` for each press outside `root`, until the returned function is called. */
export function onPressOutside(root: Element | null | undefined, listener: (target: Element) => void) {
  const onPointerDown = ({ target }: PointerEvent) => {
    if (!root?.contains(target as Node)) listener(target as Element);
  };
  addEventListener("pointerdown", onPointerDown);
  return () => removeEventListener("pointerdown", onPointerDown);
}
