// Opens a dialog and focuses the field that the user came to type in. Every dialog of the team's UI uses it.

import { useLayoutEffect, useRef, type RefObject } from "react";
import { takeTypedText } from "./TypeAhead";

const TEXT_FIELD = ":is(input, textarea):read-write";

/** Returns the `ref` of the dialog element. `autoFocus` overrides the choice of the field. */
export function useModal(): RefObject<HTMLDialogElement | null> {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    if (!element) return;
    // First, so that the dialog later returns the focus to its opener.
    const typed = takeTypedText();
    element.showModal();
    // A long dialog would open at its focused button.
    element.scrollTo(0, 0);
    if (!element.querySelector("[autofocus]")) focusFirstField(element);
    const field = document.activeElement;
    if (typed && field?.matches(TEXT_FIELD)) void replay(field as HTMLInputElement, typed);
    return () => element.close();
  }, []);
  return dialog;
}

/** Waits for a field that is still loading, until the user acts. */
function focusFirstField(dialog: HTMLElement) {
  const focus = () => {
    const field = firstField(dialog);
    if (field) observer.disconnect();
    field?.focus();
  };
  const observer = new MutationObserver(focus);
  observer.observe(dialog, { subtree: true, childList: true });
  for (const type of ["keydown", "pointerdown", "change"])
    dialog.addEventListener(type, () => observer.disconnect(), true);
  focus();
}

/** A form that starts with a select begins there. A dialog without text fields keeps the browser's choice. */
function firstField(dialog: HTMLElement): HTMLElement | undefined {
  const fields = [...dialog.querySelectorAll<HTMLElement>(`${TEXT_FIELD}, select:enabled`)];
  const visible = fields.filter((field) => field.offsetParent !== null);
  return visible.some((field) => field.matches(TEXT_FIELD)) ? visible[0] : undefined;
}

/** Enters text as the user would have, with Enter for each line break. */
async function replay(field: HTMLInputElement, typed: string) {
  const lines = typed.split("\n");
  for (const [index, line] of lines.entries()) {
    field.value += line;
    field.dispatchEvent(new Event("input", { bubbles: true }));
    if (index === lines.length - 1) return;
    // Renders the text before the next real key can arrive.
    await Promise.resolve();
    const enter = new KeyboardEvent("keydown", { key: "Enter", bubbles: true, cancelable: true });
    if (field.dispatchEvent(enter)) field.form?.requestSubmit();
    // The form may clear its field, or close the dialog.
    await new Promise((resolve) => setTimeout(resolve));
    if (!field.isConnected) return;
  }
}
