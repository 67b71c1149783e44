// What a pull contains and lacks: missing events, whole originals, warnings and files.

import { useState, type ReactNode } from "react";
import type { Pull, PullFile } from "../../api/types";
import { bytes, grouped, quoteCommands } from "../../lib/format";
import { Icon, type IconName } from "../../ui/Icon";
import { Chip, type Tone, UNKNOWN_STYLE } from "../../ui/StateChip";
import { NameCell, Table, type Column } from "../../ui/Table";
import { FormatWarning } from "../formats/FormatNote";
import { missingLabel, wordsFor, type Origin } from "./origin";
import { PULL } from "./strings";

/** A timeline can have thousands of events, and the lists are rendered again with each response. */
const FILES_SHOWN = 100;
/** Longer lists above the files would push them out of sight. */
const NOTICES_SHOWN = 3;
const WARNINGS_UNFOLDED = 2;

const STATUS_STYLES: Record<PullFile["status"], [Tone, IconName]> = {
  planned: ["idle", "clock"],
  queued: ["idle", "clock"],
  rendering: ["busy", "progress"],
  ready: ["good", "check"],
  existing: ["good", "check"],
  failed: ["bad", "alert"],
};

interface PullContentsProps {
  pull: Pull;
  origin: Origin;
  hasStarted?: boolean;
}

export function PullContents({ pull, origin, hasStarted = false }: PullContentsProps) {
  const originals = pull.files.filter(({ reason }) => reason);
  const hasWholeGops = pull.files.some(({ has_whole_gops }) => has_whole_gops);
  const remarks = [...(origin.remarks ?? []), ...(hasWholeGops ? [PULL.wholeGops] : [])];
  return (
    <>
      {remarks[0] && <p className="hint">{remarks.join(" ")}</p>}
      <Part title={wordsFor(origin).missing} items={pull.missing} limit={NOTICES_SHOWN}>
        {(shown) => (
          <ul>
            {shown.map((missing, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: several events can have one number.
              <li key={index}>
                <strong className="bad">{missingLabel(missing, origin)}</strong>{" "}
                <span>{quoteCommands(missing.reason)}</span>
              </li>
            ))}
          </ul>
        )}
      </Part>
      <Part title={PULL.wholeOriginals} items={originals} limit={NOTICES_SHOWN}>
        {(shown) => (
          <ul>
            {shown.map(({ path, reason }) => (
              <li key={path} className="warn">
                {reason}
              </li>
            ))}
          </ul>
        )}
      </Part>
      <Warnings warnings={[...new Set(pull.warnings)]} />
      <Part title={PULL.files} items={pull.files} limit={FILES_SHOWN}>
        {(shown) => (
          <Table
            label={PULL.files}
            columns={columnsFor(hasStarted)}
            rows={shown}
            keyOf={({ path }) => path}
          />
        )}
      </Part>
    </>
  );
}

/** Stands outside the scrolling contents, so that it is always beside the buttons. */
export function Incomplete({ pull: { missing }, origin }: PullContentsProps) {
  if (missing.length === 0) return null;
  return (
    <p className="pull-incomplete" role="alert">
      <Icon name="alert" />
      {wordsFor(origin).incomplete(missing.length)}
    </p>
  );
}

function Warnings({ warnings }: { warnings: readonly string[] }) {
  if (warnings.length === 0) return null;
  return (
    <details className="pull-warnings" open={warnings.length <= WARNINGS_UNFOLDED}>
      <summary>{PULL.warnings(warnings.length)}</summary>
      <ul>
        {warnings.map((warning) => (
          <li key={warning}>
            <FormatWarning>{quoteCommands(warning)}</FormatWarning>
          </li>
        ))}
      </ul>
    </details>
  );
}

interface PartProps<Item> {
  title: string;
  items: readonly Item[];
  /** The number of items that are shown until the user asks for all. */
  limit: number;
  children: (shown: readonly Item[]) => ReactNode;
}

function Part<Item>({ title, items, limit, children }: PartProps<Item>) {
  const [showsAll, setShowsAll] = useState(false);
  if (items.length === 0) return null;
  return (
    <div className="pull-part">
      <header>
        <h3>
          {title} <span className="hint numeric">{grouped(items.length)}</span>
        </h3>
        {!showsAll && items.length > limit && (
          <button className="link" type="button" onClick={() => setShowsAll(true)}>
            {PULL.showAll(items.length)}
          </button>
        )}
      </header>
      {children(showsAll ? items : items.slice(0, limit))}
    </div>
  );
}

function columnsFor(hasStarted: boolean): Column<PullFile>[] {
  const { file, frames, format, size, status } = PULL.columns;
  const columns: Column<PullFile>[] = [
    { name: file, cell: (row) => <NameCell detail={startOf(row)}>{row.path}</NameCell> },
    { name: frames, kind: "number", cell: framesOf },
    { name: format, cell: (row) => row.format?.description },
    { name: size, kind: "number", cell: ({ size_bytes }) => bytes(size_bytes) },
  ];
  return hasStarted ? [...columns, { name: status, kind: "number", cell: statusChip }] : columns;
}

function startOf(file: PullFile) {
  return file.in && file.status !== "failed" && PULL.startsAt(file.in);
}

function framesOf({ kind, status, in_frame, out_frame, has_whole_gops }: PullFile) {
  if (status === "failed") return null;
  if (kind === "original") return PULL.allFrames;

  const frames = grouped(out_frame - in_frame);
  return has_whole_gops && status !== "ready" ? PULL.aboutFrames(frames) : frames;
}

function statusChip({ status }: PullFile) {
  const [tone, icon] = STATUS_STYLES[status] ?? UNKNOWN_STYLE;
  return (
    <Chip tone={tone} icon={icon}>
      {PULL.states[status] ?? status}
    </Chip>
  );
}
