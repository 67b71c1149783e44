// The uploads at the lower edge of every page, so that a drop leaves one where one was.

import "./upload.css";
import { useState } from "react";
import { ProgressBar } from "../ui/ProgressBar";
import { percent, span } from "../lib/format";
import { Link } from "../lib/router";
import { useShown } from "../app/shown";
import { UPLOAD } from "./strings";
import { Icon } from "../ui/Icon";
import { DestinationDialog } from "./DestinationDialog";
import { isBusy, removeIngests, useIngests } from "./ingest/store";
import { grouped, totalOf } from "./queue/progress";
import { clearAll, jobOf, useQueue } from "./queue/queue";
import { SessionList } from "./SessionList";
import { useRejected } from "./useRejected";
import { useSkipped } from "./skipped";

/** `startsFolded`: where the panel would cover something. */
export default function UploadPanel({ startsFolded }: { startsFolded: boolean }) {
  const { sessions } = useQueue();
  const skipped = useSkipped().size;
  const rejected = useRejected(sessions);
  const [chosen, setChosen] = useState<boolean | null>(null);
  const ingests = useIngests();
  const isShown = sessions.length + ingests.length > 0;
  useShown("uploads", isShown);
  if (!isShown) return null;

  const close = () => {
    clearAll();
    removeIngests(() => true);
  };
  const isPlanning = ingests.some(isBusy);
  const isOpen = chosen ?? !startsFolded;
  const { open, all, permille, secondsLeft } = totalOf(sessions);
  const problems =
    grouped(sessions, rejected).problems.length + ingests.filter(({ phase }) => phase === "failed").length;
  const sent = sessions
    .filter(({ phase, isDuplicate }) => phase === "done" && !isDuplicate)
    .reduce((sum, { key }) => sum + (jobOf(key)?.shot?.unsent.length ?? 1), 0);
  const uploaded = ingests.reduce((sum, { sidecars }) => sum + sidecars, sent);
  const result = uploaded > 0 ? UPLOAD.allDone(uploaded) : problems === 0 && UPLOAD.nothingNew;
  const issues = [
    problems > 0 && UPLOAD.problems(problems),
    skipped > 0 && UPLOAD.skippedFiles(skipped),
  ].filter(Boolean);
  const facts = [
    open > 0 ? UPLOAD.uploading(all - open + 1, all) : isPlanning ? UPLOAD.planning : result,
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
            {facts.filter(Boolean).join(" · ")}
            {issues.length > 0 && <span className="bad"> {issues.join(" · ")}</span>}
          </span>
        </button>
        <Link className="icon-button" to="/upload" aria-label={UPLOAD.openPage} title={UPLOAD.openPage}>
          <Icon name="fullscreen" />
        </Link>
        {open === 0 && !isPlanning && (
          <button className="icon-button" type="button" aria-label={UPLOAD.close} onClick={close}>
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
      <DestinationDialog />
    </section>
  );
}
