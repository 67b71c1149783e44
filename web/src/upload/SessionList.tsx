// The uploads of this tab: those that need somebody first, then running ones; queued and finished ones are folded.

import { UPLOAD } from "./strings";
import { grouped } from "./queue/progress";
import { SessionRow } from "./SessionRow";
import type { Session } from "./session";
import { SkippedList } from "./SkippedList";
import { useActiveUploads } from "./queue/targetNode";
import { useRejected } from "./useRejected";
import { IngestList } from "./IngestList";

/** A card can have hundreds of files. These many of each kind are enough to see what happens. */
const ROWS_MAX = 100;

interface SessionListProps {
  sessions: readonly Session[];
  /** Whether finished uploads are shown at once. */
  showsDone: boolean;
}

export function SessionList({ sessions, showsDone }: SessionListProps) {
  const { problems, running, queued, done } = grouped(sessions, useRejected(sessions));
  const uploads = useActiveUploads(running.length > 0);
  const rows = (group: readonly Session[]) =>
    group
      .slice(0, ROWS_MAX)
      .map((session) => (
        <SessionRow key={session.key} session={session} upload={uploads.get(session.uploadId ?? "")} />
      ));
  return (
    <>
      <IngestList sessions={sessions} />
      <SkippedList />
      {problems.length + running.length > 0 && (
        <ul>
          {rows(problems)}
          {rows(running)}
        </ul>
      )}
      <Fold name={UPLOAD.queuedFiles(queued.length)} isOpen={queued.length <= 3}>
        {queued.length > 0 && rows(queued)}
      </Fold>
      <Fold name={UPLOAD.finishedFiles(done.length)} isOpen={showsDone}>
        {done.length > 0 && rows(done)}
      </Fold>
    </>
  );
}

function Fold({ name, isOpen, children }: { name: string; isOpen: boolean; children: React.ReactNode }) {
  if (!children) return null;
  return (
    <details className="upload-fold" open={isOpen}>
      <summary>{name}</summary>
      <ul>{children}</ul>
    </details>
  );
}
