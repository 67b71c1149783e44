// Single-key shortcuts of a page. They don't apply in fields, menus and dialogs.

import { useLayoutEffect } from "react";
import { keysEverywhere } from "../lib/input/singleKeys";

const OWN_KEYS = "input:not([type=checkbox], [type=range]), textarea, select, dialog, [role=menu], .popover";

/** `handle` returns whether it used the key. It runs before the player's shortcuts. */
export function usePlainKeys(handle: (event: KeyboardEvent) => boolean): void {
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      const hasModifier =
        event.ctrlKey || event.metaKey || event.altKey || event.getModifierState("AltGraph");
      if (hasModifier || event.repeat || target.closest(OWN_KEYS)) return;
      if ((keysEverywhere() || target.closest(".cell, .player")) && handle(event)) event.preventDefault();
    };
    addEventListener("keydown", onKeyDown, true);
    return () => removeEventListener("keydown", onKeyDown, true);
  });
}

/** The items of a list that a key applies to: the selection, or else the focused item. */
export function targetsOf<T extends { id: string }>(
  event: KeyboardEvent,
  items: readonly T[],
  selected: ReadonlySet<string>,
): T[] {
  const focused = Number(
    (event.target as HTMLElement).closest<HTMLElement>("[data-index]")?.dataset["index"],
  );
  return items.filter(({ id }, index) => (selected.size > 0 ? selected.has(id) : index === focused));
}
