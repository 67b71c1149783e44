// The log of a job's last attempt, live while it runs.

import { useEffect, useRef } from "react";
import { useJobLog } from "./queries";
import type { Job } from "../api/types";
import { JOBS, jobName } from "./strings";
import { Dialog } from "../ui/dialogs/Dialog";
import { Failed } from "../ui/states";

/** The log scrolls with new lines only while it is this close to its end. */
const NEAR_END_PX = 40;

export default function JobLog({ job, onClose }: { job: Job; onClose: () => void }) {
  const running = job.state === "running";
  const query = useJobLog(job.id, running);
  const { data: log } = query;
  const list = useRef<HTMLOListElement>(null);
  const isAtEnd = useRef(true);
  // biome-ignore lint/correctness/useExhaustiveDependencies: new lines change the height of the list.
  useEffect(() => {
    if (isAtEnd.current && list.current) list.current.scrollTop = list.current.scrollHeight;
  }, [log]);
  return (
    <Dialog title={JOBS.logTitle(jobName(job), job.filename)} onClose={onClose} wide>
      {log ? (
        <>
          {log.missing_because && <p className="hint">{log.missing_because}</p>}
          {log.lines.length > 0 && (
            <>
              <p className="hint">
                {log.node && JOBS.logNode(log.node)} {running && JOBS.logLive}
              </p>
              <ol
                ref={list}
                className="log"
                tabIndex={0}
                aria-label={JOBS.logLines}
                onScroll={({ currentTarget: { scrollTop, scrollHeight, clientHeight } }) => {
                  isAtEnd.current = scrollHeight - scrollTop - clientHeight < NEAR_END_PX;
                }}
              >
                {log.lines.map(({ at, text }, index) => (
                  <li key={`${at} ${index}`}>
                    <time className="numeric" dateTime={at}>
                      {new Date(at).toLocaleTimeString()}
                    </time>
                    <span>{text}</span>
                  </li>
                ))}
              </ol>
            </>
          )}
        </>
      ) : query.isError ? (
        <Failed what={JOBS.logFailed} error={query.error} onRetry={() => void query.refetch()} />
      ) : (
        <p className="hint" role="status">
          {JOBS.logLoading}
        </p>
      )}
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose} autoFocus>
          {JOBS.close}
        </button>
      </div>
    </Dialog>
  );
}
