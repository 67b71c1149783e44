// The page behind a link, open or closed.

import { useEffect } from "react";
import { Ended, PassphraseForm } from "./Gates";
import { NameDialog } from "./name";
import { ReviewPage } from "./ReviewPage";
import type { Session } from "./session";
import { readName, saveName } from "./storage";
import { tell, Toasts } from "./toast";
import { useValue } from "./cell";
import { W } from "./i18n";
import { keepRefused } from "./comments/Refused";

export function App({ session }: { session: Session }) {
  const state = useValue(session);
  const { gate, review, pending } = state;
  const title = review?.title || W.title;
  useEffect(() => {
    document.title = title;
  }, [title]);
  const known = review?.name;
  useEffect(() => {
    if (known && !readName()) saveName(known);
  }, [known]);
  useEffect(() => {
    session.onRefused = (change, reason) => {
      const text = change.kind === "note" ? change.note.text : "text" in change ? change.text : "";
      if (text) keepRefused(session.link, { text, reason });
      tell(`${W.refused} ${reason}`, null, true);
    };
  }, [session]);
  return (
    <>
      {gate === "passphrase" && <PassphraseForm session={session} />}
      {gate === "ended" && <Ended pending={pending} />}
      {gate === "loading" && <main className="gate">{W.buffering}</main>}
      {gate === "open" && review && <ReviewPage session={session} state={state} review={review} />}
      <NameDialog />
      <Toasts />
    </>
  );
}
