// Stands in for a dialog while its code loads. Keys go into a hidden field, so they are neither lost nor shortcuts.

import { useLayoutEffect, useRef } from "react";
import { SHELL } from "../../app/strings";

let release: (() => string) | undefined;

/** Restores the focus, and returns the text that was typed. Each Enter is a line break. */
export const takeTypedText = (): string => release?.() ?? "";

/** The `Suspense` fallback for a dialog that has a text field. */
export function TypeAhead({ onClose }: { onClose: () => void }) {
  const field = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => {
    const [element, opener] = [field.current, document.activeElement as HTMLElement | null];
    const restoreFocus = () => document.activeElement === element && opener?.focus({ preventScroll: true });
    const take = () => {
      if (release === take) release = undefined;
      restoreFocus();
      return element?.value ?? "";
    };
    release = take;
    element?.focus();
    return () => {
      restoreFocus();
      // Discards the text, unless the dialog opens in this task.
      setTimeout(take);
    };
  }, []);
  return (
    <textarea
      ref={field}
      className="sr-only"
      style={{ position: "fixed", top: 0 }}
      aria-label={SHELL.loading}
      onKeyDown={(event) => {
        if (event.key !== "Escape") return;
        event.preventDefault();
        onClose();
      }}
    />
  );
}
