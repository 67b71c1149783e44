// The page behind a link, open or closed.

import { useEffect, useState } from "react";
import { Ended, NameForm, PassphraseForm } from "./Gates";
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
  const [entered, setEntered] = useState("");
  const watermark = review?.watermark ? entered || readName() || known || "" : null;
  useEffect(() => {
    if (known && !readName()) saveName(known);
  }, [known]);
  useEffect(() => {
    session.onRefused = (change, detail, code) => {
      if (code === "timeline_changed") void session.refresh();
      const changed = change.kind === "verdict" ? W.reviewAgain : W.timelineChanged;
      const reason = { timeline_changed: changed, frame_in_gap: W.inGap }[code] ?? detail;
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
      {gate === "open" &&
        review &&
        (watermark === "" ? (
          <NameForm review={review} onName={setEntered} />
        ) : (
          <ReviewPage session={session} state={state} review={review} watermark={watermark} />
        ))}
      <NameDialog />
      <Toasts />
    </>
  );
}
