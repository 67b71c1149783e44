// The screens before a review: its password, the name for its watermark, or a notice that the link has expired.

import { useState } from "react";
import { Refusal, type Session, type State } from "./session";
import { W } from "./i18n";
import { Brand } from "../ui/Brand";
import { NAME_MAX } from "./name";
import { saveName } from "./storage";
import type { Review } from "./types";

export function PassphraseForm({ session }: { session: Session }) {
  const [passphrase, setPassphrase] = useState("");
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  const open = async () => {
    setBusy(true);
    try {
      await session.unlock(passphrase);
    } catch (error) {
      const status = error instanceof Refusal ? error.status : 0;
      setProblem(status === 403 ? W.passwordWrong : status === 429 ? W.tooManyTries : W.failedOnce);
    }
    setBusy(false);
  };
  return (
    <main className="gate">
      <h1>{W.passwordTitle}</h1>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isBusy) void open();
        }}
      >
        <p id="passphrase-hint">{W.passwordHint}</p>
        <input
          className="field"
          type="password"
          autoComplete="off"
          required
          value={passphrase}
          aria-label={W.password}
          aria-describedby="passphrase-hint passphrase-problem"
          aria-invalid={problem !== ""}
          onInput={({ currentTarget }) => setPassphrase(currentTarget.value)}
        />
        <p id="passphrase-problem" className="bad" role="alert">
          {problem}
        </p>
        <button className="button button-primary" type="submit" disabled={isBusy}>
          {W.open}
        </button>
      </form>
    </main>
  );
}

export function NameForm({ review, onName }: { review: Review; onName: (name: string) => void }) {
  return (
    <main className="gate">
      <Brand {...review} />
      <header>
        <h1 className="break">{review.title}</h1>
        {review.sender && <p className="hint">{W.sharedBy(review.sender)}</p>}
      </header>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          const name = String(new FormData(event.currentTarget).get("name")).trim();
          saveName(name);
          onName(name);
        }}
      >
        <p id="watermark-hint">{W.watermarkHint}</p>
        <input
          className="field"
          name="name"
          maxLength={NAME_MAX}
          autoComplete="name"
          placeholder={W.name}
          aria-label={W.name}
          aria-describedby="watermark-hint"
          required
        />
        <button className="button button-primary" type="submit">
          {W.next}
        </button>
      </form>
    </main>
  );
}

export function Ended({ pending }: Pick<State, "pending">) {
  const texts = pending.flatMap(({ change }) =>
    change.kind === "note" ? [change.note.text] : change.kind === "reply" ? [change.text] : [],
  );
  return (
    <main className="gate">
      <h1>{W.expired}</h1>
      <p>{W.expiredHint}</p>
      {texts.length > 0 && (
        <>
          <p>{W.unsentTitle}</p>
          <ul>
            {texts.map((text) => (
              <li key={text} className="text">
                {text}
              </li>
            ))}
          </ul>
        </>
      )}
    </main>
  );
}
