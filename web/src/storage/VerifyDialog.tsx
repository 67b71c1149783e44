// Shows when copies of originals were last verified, and verifies them now.

import { useMutation, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { ACCESS } from "../access/strings";
import { encode, request } from "../api/client";
import { bytes, dayAndTime, grouped } from "../lib/format";
import { Dialog } from "../ui/dialogs/Dialog";
import { Choice } from "../ui/Field";
import { DialogActions } from "../ui/dialogs/FormDialog";
import { ProgressBar } from "../ui/ProgressBar";
import { Table } from "../ui/Table";
import { UNCACHED, useArchives, useRefetchOnClose, type Verification, type VerifyTarget } from "./api";
import { avoidsCold } from "./figures";
import { Failure, Notes } from "./Notes";
import { STORAGE as S } from "./strings";

const POLL_MS = 1000;
const ROWS_MAX = 50;
const RESULTS = ["intact", "repaired", "damaged", "offline", "size_checked", "not_read"] as const;

interface VerifyDialogProps {
  target: VerifyTarget;
  name: string;
  isManager: boolean;
  onClose: () => void;
}

export default function VerifyDialog({ target, name, isManager, onClose }: VerifyDialogProps) {
  const archives = useArchives(isManager);
  useRefetchOnClose();
  const [choice, setChoice] = useState("selection" in target ? null : "archive" in target);
  const post = (options: object) =>
    request<Verification>("POST", "/originals/verify", { body: { ...target, ...options } });
  const dryRun = useQuery({
    ...UNCACHED,
    queryKey: ["verification", target],
    queryFn: () => post({ dry_run: true, include_archives: isManager }),
  });
  const start = useMutation({
    mutationFn: (include_archives: boolean) => post({ include_archives }),
    // Keeps the default from changing while the results arrive.
    onMutate: (reads) => setChoice(reads),
  });
  const started = start.data ?? dryRun.data;
  const latest = useQuery({
    ...UNCACHED,
    queryKey: ["verification", started?.id],
    queryFn: ({ signal }) =>
      request<Verification>("GET", `/originals/verify/${encode(started?.id ?? "")}`, { signal }),
    enabled: started !== undefined,
    refetchInterval: ({ state }) => (state.data?.is_finished || state.error ? false : POLL_MS),
  });
  const run = latest.data ?? started;
  const isBusy = !run || start.isPending || (!run.dry_run && !run.is_finished && !latest.error);
  const archiveBytes = dryRun.data?.archive_bytes ?? 0;
  const hasArchived = archiveBytes > 0 || Boolean(run?.copies.some(({ archive }) => archive !== null));
  const readsArchives = choice ?? (isManager && run !== undefined && avoidsCold(run, archives));
  return (
    <Dialog title={S.titles.verify} onClose={onClose} wide>
      <p className="storage-name">{name}</p>
      <p className="hint">{S.hints.verify}</p>
      {hasArchived && !isManager && <p className="hint">{S.archivesNeedManager}</p>}
      {hasArchived && isManager && (
        <Choice
          label={S.readArchives(bytes(archiveBytes))}
          checked={readsArchives}
          disabled={isBusy || "archive" in target}
          onChange={() => setChoice(!readsArchives)}
        />
      )}
      {run && <Results run={run} />}
      {isManager && hasArchived && start.data && !start.variables && (
        <p className="hint">{S.archivesNotRead}</p>
      )}
      <Failure error={start.error ?? dryRun.error ?? latest.error} />
      <DialogActions close={ACCESS.close} onClose={onClose}>
        <button
          className="button button-primary"
          type="button"
          aria-disabled={isBusy}
          onClick={() => isBusy || start.mutate(readsArchives)}
        >
          {S.buttons.verify}
        </button>
      </DialogActions>
    </Dialog>
  );
}

function Results({ run }: { run: Verification }) {
  const { total, done, results, oldest_verified_at: oldest, never_verified: never } = run;
  const inPlace = run.in_place_files ?? 0;
  const copies = (run.problems.length > 0 ? run.problems : run.copies).slice(0, ROWS_MAX);
  const counts = RESULTS.filter((result) => !run.dry_run && results[result] > 0);
  return (
    <>
      {!run.is_finished && (
        <ProgressBar permille={(done.bytes * 1000) / Math.max(1, total.bytes)} label={S.titles.verify} />
      )}
      <div className="storage-result" role="status">
        <p>{S.copies(total.files, bytes(total.bytes))}</p>
        {run.is_finished && (
          <>
            <p className={results.damaged > 0 ? "bad" : undefined}>
              {counts.map((result) => `${S.results[result]}: ${grouped(results[result])}`).join(" · ")}
            </p>
            <Notes
              tone="hint"
              notes={[oldest !== null && S.oldest(dayAndTime(oldest)), never > 0 && S.never(never)]}
            />
            <Notes
              tone="warn"
              notes={[
                run.error ?? false,
                results.damaged > 0 && S.afterDamage,
                results.offline > 0 && S.afterOffline,
                inPlace > 0 && S.inPlaceNotRead(inPlace),
              ]}
            />
          </>
        )}
      </div>
      <Table
        label={S.titles.verify}
        rows={copies}
        keyOf={(copy) => copies.indexOf(copy)}
        columns={[
          { name: ACCESS.name, cell: ({ filename }) => filename ?? "–" },
          { name: S.location, cell: ({ node, archive }) => node ?? archive },
          {
            name: ACCESS.status,
            cell: ({ result }) =>
              run.dry_run && result === "not_read" ? "–" : (S.results[result] ?? result),
          },
          { name: S.lastVerified, cell: ({ verified_at }) => (verified_at ? dayAndTime(verified_at) : "–") },
        ]}
      />
      {copies.length > 0 && copies.length < done.files && (
        <p className="hint">{S.listed(copies.length, done.files)}</p>
      )}
    </>
  );
}
