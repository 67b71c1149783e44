// The Enter key in a guest's comments and replies.

import type { KeyboardEvent } from "react";
import { hasKeyboard } from "../../lib/keyboard";

/** Submits the field's form. With Shift, or on a phone, Enter starts a new line instead. */
export function submitOnEnter(event: KeyboardEvent<HTMLTextAreaElement>) {
  const isComposing = "isComposing" in event && event.isComposing;
  if (event.key !== "Enter" || event.shiftKey || isComposing || !hasKeyboard()) return;
  event.preventDefault();
  event.currentTarget.form?.requestSubmit();
}
