// The field that names a folder or a bin. It reopens with the typed text if the node rejects the name.

import { useState, type RefObject } from "react";
import { NameField } from "../../ui/NameField";

interface Edit {
  /** Empty for a new folder or bin. */
  name: string;
  rejected?: string;
}

/** `save` resolves to `undefined` if the name is rejected. `field` is `null` while it is closed. */
export function useNameField(
  label: string,
  opener: RefObject<HTMLElement | null>,
  save: (name: string) => Promise<object | undefined>,
) {
  const [edit, setEdit] = useState<Edit | null>(null);

  const done = async ({ name, rejected }: Edit, text: string) => {
    // After a click elsewhere, the field no longer has the focus.
    const isByKey = document.activeElement instanceof HTMLInputElement;
    setEdit(null);
    if (isByKey) opener.current?.focus();

    // Leaving a rejected name cancels it, so that the field doesn't trap the focus.
    if (text === name || (text === rejected && !isByKey)) return;
    if (!(await save(text))) setEdit((newer) => newer ?? { name, rejected: text });
  };

  return {
    open: (name = "") => setEdit({ name }),
    field: edit && (
      <NameField
        className="text-field"
        label={label}
        name={edit.name}
        draft={edit.rejected ?? edit.name}
        onDone={(text) => void done(edit, text)}
      />
    ),
  };
}
