// A field for renaming in place. Enter or leaving the field saves the name; Escape cancels.

import { useLayoutEffect, useRef } from "react";
import { takeFocus, useOnce } from "../lib/hooks";

interface NameFieldProps {
  className: string;
  label: string;
  name: string;
  /** The initial text; by default, the name. */
  draft?: string;
  /** Selects only the part before the extension. */
  isFilename?: boolean;
  /** Gets the old name if the field is empty or cancelled. */
  onDone: (name: string) => void;
}

export function NameField({
  className,
  label,
  name,
  draft = name,
  isFilename = false,
  onDone,
}: NameFieldProps) {
  const done = useOnce(onDone);
  const field = useRef<HTMLInputElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only on mount, for the initial name.
  useLayoutEffect(() => {
    const dot = isFilename ? draft.lastIndexOf(".") : -1;
    takeFocus(field.current);
    field.current?.setSelectionRange(0, dot > 0 ? dot : draft.length);
  }, []);
  return (
    <input
      className={className}
      aria-label={label}
      defaultValue={draft}
      ref={field}
      maxLength={255}
      spellCheck="false"
      autoComplete="off"
      onBlur={(event) => done(event.currentTarget.value.trim() || name)}
      onKeyDown={(event) => {
        event.stopPropagation();
        if (event.key === "Enter") {
          // The key must not press a button that gets the focus now.
          event.preventDefault();
          done(event.currentTarget.value.trim() || name);
        }
        if (event.key === "Escape") done(name);
      }}
    />
  );
}
