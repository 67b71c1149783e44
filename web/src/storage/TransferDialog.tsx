// Archives or restores originals: shows a dry run first, and then the progress.

import { useMutation, useQuery } from "@tanstack/react-query";
import { useState, type FormEvent } from "react";
import { ACCESS } from "../access/strings";
import { request } from "../api/client";
import { bytes } from "../lib/format";
import { Dialog } from "../ui/dialogs/Dialog";
import { Choice, Field } from "../ui/Field";
import { ProgressBar } from "../ui/ProgressBar";
import { Select } from "../ui/Select";
import { changeOriginals, UNCACHED, useRefetchOnClose } from "./api";
import type { ArchiveInfo, Direction, OriginalsChange, OriginalSelection, OriginalsStatus } from "./api";
import { isUnderWay, progressPermille } from "./figures";
import { Failure, Notes } from "./Notes";
import { STORAGE as S } from "./strings";

const POLL_MS = 1500;
/** Longer lists of skipped files start collapsed. */
const SKIPPED_OPEN_MAX = 5;
const STATES = ["queued", "copying", "waiting", "restoring", "archived", "copied", "damaged"] as const;

const total = ({ files, bytes: size }: OriginalsChange["changed"]) => S.files(files, bytes(size));

interface TransferDialogProps {
  direction: Direction;
  selection: OriginalSelection;
  name: string;
  archives: readonly ArchiveInfo[];
  isManager: boolean;
  omitsVersions: boolean;
  onClose: () => void;
}

export default function TransferDialog(props: TransferDialogProps) {
  const { direction, selection, archives, onClose } = props;
  const isRestore = direction === "restore";
  const [archive, setArchive] = useState((archives.find((it) => it.is_available) ?? archives[0])?.name ?? "");
  const [keepLocal, setKeepLocal] = useState(false);
  const body = isRestore ? { selection } : { selection, archive, keep_local: keepLocal };
  const plan = useQuery({
    ...UNCACHED,
    queryKey: ["originals-plan", body],
    queryFn: ({ signal }) =>
      request<OriginalsChange>("POST", `/originals/${direction}`, {
        body: { ...body, dry_run: true },
        signal,
      }),
  });
  const status = useStatus(selection, isRestore ? null : archive);
  const refetch = () => Promise.all([plan.refetch(), status.refetch()]);
  const start = useMutation({
    mutationFn: () =>
      changeOriginals(direction, isRestore ? { ...body, max_cold_bytes: plan.data?.cold_bytes } : body),
    onSuccess: () => status.refetch(),
    // The size to confirm may have changed.
    onError: refetch,
  });
  const stop = useMutation({
    mutationFn: () => changeOriginals("cancel", { selection }),
    onSettled: () => refetch().then(() => start.reset()),
  });
  const isStarted = start.isSuccess;
  const hasProgress = isStarted || (status.data !== undefined && isUnderWay(status.data, direction));
  const canStart =
    Boolean(plan.data?.changed.files) && !plan.isFetching && !start.isPending && !stop.isPending;
  // The error code is the same for every missing permission.
  const needsManager = isRestore && plan.error?.message.startsWith("Only managers");
  const planError = needsManager ? new Error(S.coldNeedsManager) : plan.error;
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (isStarted) onClose();
    else if (canStart) start.mutate();
  };
  return (
    <Dialog title={S.titles[direction]} onClose={onClose}>
      <form className="form-stack" onSubmit={submit}>
        <p className="storage-name">{props.name}</p>
        {!isStarted && <p className="hint">{S.hints[direction]}</p>}
        {!isStarted && <Notes tone="warn" notes={[props.omitsVersions && S.omitsVersions]} />}
        {!isStarted && !isRestore && (
          <>
            <ArchiveField archives={archives} value={archive} onChange={setArchive} />
            <Choice label={S.keepLocal} checked={keepLocal} onChange={() => setKeepLocal(!keepLocal)} />
          </>
        )}
        <div className="storage-result" role="status">
          {!isStarted && plan.isPending && S.calculating}
          {!isStarted && plan.data && <Plan plan={plan.data} direction={direction} />}
          {isStarted && outcome(status.data)}
        </div>
        {!isStarted && plan.data && plan.data.cold_bytes > 0 && (
          <Choice key={plan.data.cold_bytes} label={S.confirmCold(bytes(plan.data.cold_bytes))} required />
        )}
        {status.data && hasProgress && <Progress status={status.data} direction={direction} />}
        <Failure error={start.error ?? stop.error ?? planError ?? status.error} />
        <div className="dialog-actions">
          {props.isManager && hasProgress && status.data?.is_working && !start.isPending && (
            <button className="button" type="button" onClick={() => stop.isPending || stop.mutate()}>
              {S.stop}
            </button>
          )}
          {!isStarted && (
            <button className="button" type="button" onClick={onClose}>
              {ACCESS.close}
            </button>
          )}
          {/* One button for both steps, so that it keeps the focus. */}
          <button className="button button-primary" type="submit" aria-disabled={!isStarted && !canStart}>
            {isStarted ? ACCESS.close : S.buttons[direction]}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function outcome(status: OriginalsStatus | undefined): string {
  if (!status || status.is_working) return S.inBackground;
  return status.damaged.files + status.waiting.files > 0 ? S.needsAttention : S.finished;
}

function useStatus(selection: OriginalSelection, archive: string | null) {
  const body = { selection, archive };
  const status = useQuery({
    ...UNCACHED,
    queryKey: ["originals-status", body],
    queryFn: ({ signal }) => request<OriginalsStatus>("POST", "/originals/status", { body, signal }),
    refetchInterval: ({ state }) => (state.data?.is_working || state.error ? POLL_MS : false),
  });
  useRefetchOnClose();
  return status;
}

interface ArchiveFieldProps {
  archives: readonly ArchiveInfo[];
  value: string;
  onChange: (name: string) => void;
}

export function ArchiveField({ archives, value, onChange }: ArchiveFieldProps) {
  const chosen = archives.find(({ name }) => name === value);
  const hints = [chosen?.is_cold && S.coldHint, !chosen?.is_available && S.unavailable];
  return (
    <Field label={S.archive} hint={hints.filter(Boolean).join(" ")}>
      <Select value={value} onChange={(event) => onChange(event.target.value)}>
        {[...new Set([...archives.map(({ name }) => name), value])].map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </Select>
    </Field>
  );
}

function Plan({ plan, direction }: { plan: OriginalsChange; direction: Direction }) {
  const { changed, unchanged, in_place, skipped, traffic, videos_to_render, still_on_nodes: kept } = plan;
  const moved = { files: changed.files - kept.files, bytes: changed.bytes - kept.bytes };
  return (
    <>
      {changed.files === 0 && <p>{S.nothing}</p>}
      {moved.files > 0 && <p>{S.planned[direction](total(moved))}</p>}
      {kept.files > 0 && <p>{S.stillOnNodes(total(kept))}</p>}
      <Notes
        tone="hint"
        notes={[
          !!traffic?.read_bytes && S.traffic(bytes(traffic.written_bytes), bytes(traffic.read_bytes)),
          unchanged.files > 0 && S.unchanged(total(unchanged)),
          in_place.files > 0 && S.inPlace(total(in_place)),
          videos_to_render > 0 && S.rendersFirst(videos_to_render),
        ]}
      />
      <Notes tone="warn" notes={[...plan.kept_because.map(waitText), plan.has_room === false && S.noRoom]} />
      <Notes tone="warn" notes={[!!plan.single_copy_files && S.singleCopy]} />
      {skipped.files > 0 && (
        <details open={skipped.files <= SKIPPED_OPEN_MAX}>
          <summary className="warn">{S.skipped(total(skipped))}</summary>
          <Notes tone="hint" notes={plan.skipped_files.map((it) => `${it.filename}: ${it.reason}`)} />
        </details>
      )}
    </>
  );
}

const waitText = ({ files, reason }: { files: number; reason: string }) => S.reason(files, reason);

function Progress({ status, direction }: { status: OriginalsStatus; direction: Direction }) {
  return (
    <div className="storage-result">
      {status.is_working && (
        <ProgressBar permille={progressPermille(status, direction)} label={S.titles[direction]} />
      )}
      {STATES.filter((state) => status[state].files > 0).map((state) => (
        <p key={state} className={state === "damaged" ? "bad" : "numeric"}>
          {`${S.states[state]}: ${total(status[state])}`}
        </p>
      ))}
      <Notes tone="warn" notes={[...status.problems, ...status.waiting_because.map(waitText)]} />
    </div>
  );
}
