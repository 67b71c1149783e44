// "Approve" and "Request changes", and what others think.

import { useLayoutEffect } from "react";
import { Icon } from "../ui/Icon";
import { cutOf } from "./changes";
import { withName } from "./name";
import type { Session } from "./session";
import { load, store } from "./storage";
import { dismiss, tell } from "./toast";
import type { Decision, ReviewVideo } from "./types";
import { W } from "./i18n";

interface VerdictProps {
  session: Session;
  video: ReviewVideo;
}

export function Verdict({ session, video }: VerdictProps) {
  const { id, verdicts, timeline } = video;
  const mine = verdicts.find(({ is_mine }) => is_mine)?.decision ?? null;
  // The device remembers what was approved, so that a guest who returns learns why the approval is gone.
  const approvedCut = load<string>(session.link, `approved:${id}`);
  const isWithdrawn = mine === null && approvedCut !== null && approvedCut !== cutOf(video);
  useLayoutEffect(() => {
    if (isWithdrawn) dismiss(W.approved);
  }, [isWithdrawn]);
  const decide = (decision: Decision | null, isUndo = false) =>
    withName((name) => {
      store(session.link, `approved:${id}`, decision === "approved" ? cutOf(video) : null);
      session.change({ kind: "verdict", video: id, decision, name, revision: timeline?.revision });
      if (isUndo) return;
      const text =
        decision === null ? W.approvalRemoved : decision === "approved" ? W.approved : W.changesRequested;
      tell(text, () => decide(mine, true));
    });
  const button = (decision: Decision, text: string, chosenText: string) => (
    <button
      className={`button verdict-${decision}`}
      type="button"
      aria-pressed={mine === decision}
      onClick={() => decide(mine === decision ? null : decision)}
    >
      {mine === decision && <Icon name="check" />}
      {mine === decision ? chosenText : text}
    </button>
  );
  return (
    <section className="verdict" aria-label={W.approval}>
      <div className="verdict-buttons">
        {button("approved", W.approve, W.isApproved)}
        {button("needs_changes", W.requestChanges, W.hasRequestedChanges)}
      </div>
      {isWithdrawn && (
        <p className="withdrawn" role="alert">
          {W.approvalWithdrawn}
        </p>
      )}
      {verdicts
        .filter(({ is_mine }) => !is_mine)
        .map(({ name, decision, at }) => (
          <p key={name + at} className="hint">
            {decision === "approved" ? W.approvedBy(name) : W.changesBy(name)}
          </p>
        ))}
    </section>
  );
}
