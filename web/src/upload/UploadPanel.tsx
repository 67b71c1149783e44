// The uploads at the lower edge of every page, so that a drop leaves one where one was.

import "./upload.css";
import { useState } from "react";
import { ProgressBar } from "../ui/ProgressBar";
import { percent, span } from "../lib/format";
import { Link } from "../lib/router";
import { useShown } from "../app/shown";
import { UPLOAD } from "./strings";
import { Icon } from "../ui/Icon";
import { grouped, totalOf } from "./queue/progress";
import { clearAll, useQueue } from "./queue/queue";
import { SessionList } from "./SessionList";
import { useRejected } from "./useRejected";
import { useSkipped } from "./skipped";

/** `startsFolded`: where the panel would cover something. */
export default function UploadPanel({ startsFolded }: { startsFolded: boolean }) {
  const { sessions } = useQueue();
  const skipped = useSkipped().size;
  const rejected = useRejected(sessions);
  const [chosen, setChosen] = useState<boolean | null>(null);
  useShown("uploads", sessions.length > 0);
  if (sessions.length === 0) return null;
  const isOpen = chosen ?? !startsFolded;
  const { open, all, permille, secondsLeft } = totalOf(sessions);
  const problems = grouped(sessions, rejected).problems.length;
  const issues = [
    problems > 0 && UPLOAD.problems(problems),
    skipped > 0 && UPLOAD.skippedFiles(skipped),
  ].filter(Boolean);
  const facts = [
    open > 0 ? UPLOAD.uploading(all - open + 1, all) : UPLOAD.allDone(all),
    open > 0 && percent(permille),
    open > 0 && secondsLeft !== null && UPLOAD.left(span(secondsLeft)),
  ];
  return (
    <section className="uploads" aria-label={UPLOAD.uploads}>
      <div className="uploads-head">
        <button
          className="uploads-fold numeric"
          type="button"
          aria-expanded={isOpen}
          onClick={() => setChosen(!isOpen)}
        >
          <Icon name="chevronDown" className={isOpen ? "" : "turned"} />
          <span>
            {all > 0 && facts.filter(Boolean).join(" · ")}
            {issues.length > 0 && <span className="bad"> {issues.join(" · ")}</span>}
          </span>
        </button>
        <Link className="icon-button" to="/upload" aria-label={UPLOAD.openPage} title={UPLOAD.openPage}>
          <Icon name="fullscreen" />
        </Link>
        {open === 0 && (
          <button className="icon-button" type="button" aria-label={UPLOAD.close} onClick={clearAll}>
            <Icon name="cancel" />
          </button>
        )}
      </div>
      {open > 0 && <ProgressBar permille={permille} label={UPLOAD.total} />}
      {isOpen && (
        <div className="uploads-list upload-list">
          <SessionList sessions={sessions} showsDone={false} />
        </div>
      )}
    </section>
  );
}
