// Asks which string-out to add footage to, or for the name of a new one.

import "./stringouts.css";
import { useState } from "react";
import type { Stringout } from "../../api/types";
import { MARKS } from "../../playback/strings";
import { hasKeyboard } from "../../lib/keyboard";
import { Choice, Choices, Field } from "../../ui/Field";
import { FormDialog } from "../../ui/dialogs/FormDialog";
import { STRINGOUTS as S } from "./strings";

interface AddDialogProps {
  stringouts: readonly Stringout[];
  current: Stringout | undefined;
  binName: string | undefined;
  onAdd: (id: string) => Promise<void>;
  onCreate: (name: string) => Promise<void>;
  onClose: () => void;
}

export function AddDialog({ stringouts, current, binName, onAdd, onCreate, onClose }: AddDialogProps) {
  const [chosen, setChosen] = useState(current?.id ?? null);
  const others = stringouts.filter((each) => each !== current);
  return (
    <FormDialog
      title={MARKS.stringout}
      action={S.add}
      refetch={["stringouts"]}
      onClose={onClose}
      onSubmit={(fields) => (chosen ? onAdd(chosen) : onCreate(String(fields.get("name")).trim()))}
    >
      {stringouts.length > 0 && (
        <Choices label={S.stringout}>
          <div className="stringout-choices">
            <Choice
              type="radio"
              name="target"
              label={S.new}
              checked={!chosen}
              onChange={() => setChosen(null)}
            />
            {(current ? [current, ...others] : others).map(({ id, name, item_count, is_shared }) => (
              <Choice
                key={id}
                type="radio"
                name="target"
                label={name}
                hint={S.itemCount(item_count) + (is_shared ? ` · ${S.sharedHint}` : "")}
                autoFocus={id === current?.id}
                checked={id === chosen}
                onChange={() => setChosen(id)}
              />
            ))}
          </div>
        </Choices>
      )}
      {!chosen && <NameInput name={binName ?? S.defaultName} />}
      {binName === undefined ? (
        hasKeyboard() && <p className="hint">{S.addHint}</p>
      ) : (
        <p className="hint">{S.binHint}</p>
      )}
    </FormDialog>
  );
}

export function NameInput({ name }: { name: string }) {
  return (
    <Field label={S.name}>
      <input
        className="text-field"
        name="name"
        defaultValue={name}
        required
        autoFocus
        autoComplete="off"
        onFocus={(event) => event.currentTarget.select()}
      />
    </Field>
  );
}
