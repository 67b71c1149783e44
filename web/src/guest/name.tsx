// Asks for the guest's name when it is needed for the first time.

import { useLayoutEffect, useRef, useState } from "react";
import { Cell, useValue } from "./cell";
import { readName, saveName } from "./storage";
import { W } from "./i18n";

export const NAME_MAX = 80;

const question = new Cell<((name: string) => void) | null>(null);

/** Calls `use` with the name, now or once it is given. Without a name, it is not called. */
export function withName(use: (name: string) => void) {
  const name = readName();
  if (name) use(name);
  else question.set(use);
}

export function NameDialog() {
  const use = useValue(question);
  return use && <Question use={use} />;
}

function Question({ use }: { use: (name: string) => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [name, setName] = useState("");
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} className="name" aria-labelledby="name-title" onClose={() => question.set(null)}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!name.trim()) return;
          saveName(name.trim());
          question.set(null);
          use(name.trim());
        }}
      >
        <h2 id="name-title">{W.nameTitle}</h2>
        <p className="hint" id="name-hint">
          {W.nameHint}
        </p>
        <input
          className="field"
          value={name}
          maxLength={NAME_MAX}
          autoComplete="name"
          aria-label={W.name}
          aria-describedby="name-hint"
          required
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
        <div className="row">
          <button className="button" type="button" onClick={() => question.set(null)}>
            {W.cancel}
          </button>
          <button className="button button-primary" type="submit">
            {W.next}
          </button>
        </div>
      </form>
    </dialog>
  );
}
