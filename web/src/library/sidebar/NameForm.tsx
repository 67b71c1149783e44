// A form for one name, which it keeps until that is accepted.

import { useState, type FormEvent } from "react";
import { BINS } from "../bins/strings";
import { takeFocus } from "../../lib/hooks";

interface NameFormProps {
  label: string;
  /** The text of its button. */
  action: string;
  name?: string;
  maxLength?: number;
  /** Resolves to whether the name was accepted. */
  onSave: (name: string) => Promise<boolean>;
  /** For a form that a button has opened. It gets the focus. */
  onCancel?: () => void;
}

export function NameForm({ label, action, name = "", maxLength = 100, onSave, onCancel }: NameFormProps) {
  const [text, setText] = useState(name);
  const [busy, setBusy] = useState(false);
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    if (busy || !text.trim()) return;
    setBusy(true);
    if (await onSave(text.trim())) setText((now) => (now === text ? "" : now));
    setBusy(false);
  };
  return (
    <form
      className="labels-add"
      onSubmit={(event) => void submit(event)}
      onKeyDown={(event) => {
        if (event.key !== "Escape" || !onCancel) return;
        event.stopPropagation();
        onCancel();
      }}
    >
      <input
        className="text-field"
        aria-label={label}
        placeholder={label}
        value={text}
        maxLength={maxLength}
        ref={onCancel ? takeFocus : null}
        spellCheck="false"
        autoComplete="off"
        onChange={(event) => setText(event.target.value)}
      />
      <button className="button" type="submit" disabled={busy || text.trim() === ""}>
        {action}
      </button>
      {onCancel && (
        <button className="button button-quiet" type="button" onClick={onCancel}>
          {BINS.cancel}
        </button>
      )}
    </form>
  );
}
