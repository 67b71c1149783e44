// Why a job is queued, slow or failed, and what to do about it.

import type { Job } from "../api/types";
import { ADVICE, JOBS } from "./strings";
import { waitingText } from "./waiting";

export function JobReason({ job }: { job: Job }) {
  const { state, failure } = job;
  const reasons = waitingText(job, Date.now());
  if ((state === "done" || !failure) && reasons) {
    return <p className="job-reason hint">{reasons}</p>;
  }
  if (!failure || state === "done") {
    return null;
  }
  const isFinal = state === "failed" || state === "cancelled";
  return (
    <div className="job-reason">
      {reasons && <p className="hint">{reasons}</p>}
      <p className={state === "failed" ? "bad" : "hint"}>
        {isFinal ? failure.message : JOBS.lastAttempt(failure.message)}
      </p>
      {state === "failed" && <p className="hint">{ADVICE[failure.class]}</p>}
      {failure.detail && (
        <details>
          <summary>{JOBS.technicalDetails}</summary>
          <pre tabIndex={0}>{failure.detail}</pre>
        </details>
      )}
    </div>
  );
}
