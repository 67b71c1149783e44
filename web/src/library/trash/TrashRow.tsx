// One item in the trash, which can be restored or deleted permanently.

import { useState, type ReactNode } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { TrashedVideo } from "../../api/types";
import { ago, dayText } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { notify } from "../../ui/notify";
import { unhide } from "../../lib/undoableDelete";
import { LIBRARY } from "../strings";
import { TRASH as T } from "./strings";
import { PurgeDialog } from "./PurgeDialog";
import { useChange } from "../../api/useChange";

interface TrashRowProps {
  item: Pick<TrashedVideo, "id" | "project" | "deleted_at" | "deleted_by" | "kept_until">;
  name: string;
  thumbnail?: ReactNode;
  /** Why an upload from a disconnected site wasn't accepted. */
  heldBecause?: string | null;
  lockedUntil?: string | null;
  /** A line below the name. */
  detail?: ReactNode;
  /** Shown before the buttons. */
  amount: string;
  isSelected: boolean;
  onToggle: () => void;
  restoredText: string;
  restoredLink?: { name: string; to: string };
  purgeHint: string;
  restore: (id: string) => Promise<unknown>;
  purge: (id: string) => Promise<void>;
}

export function TrashRow(props: TrashRowProps) {
  const { item, name, heldBecause, lockedUntil, detail, amount, restoredText, purgeHint, restore, purge } =
    props;
  const { busy, run } = useChange("trash", "videos", "facets", "markers", "stringouts", "subclips");
  const now = useNow(60_000);
  const [asking, setAsking] = useState(false);
  const canPurge = useHasLevel(item.project, "manager");
  const keptUntil =
    lockedUntil && Date.parse(lockedUntil) > Date.parse(item.kept_until) ? lockedUntil : item.kept_until;
  const onRestore = async () => {
    if (!(await run(() => restore(item.id)))) return;
    unhide([item.id]);
    notify(restoredText, { link: props.restoredLink ?? null });
  };
  return (
    <li className="trash-row">
      <input
        className="checkbox"
        type="checkbox"
        checked={props.isSelected}
        disabled={Boolean(heldBecause)}
        aria-label={LIBRARY.select(name)}
        onChange={props.onToggle}
      />
      {props.thumbnail}
      <span className="trash-name">
        {name}
        {detail && <span className="hint">{detail}</span>}
        {heldBecause && <span className="warn">{heldBecause}</span>}
        <span className="hint">
          {heldBecause
            ? T.held
            : `${T.deleted(ago(item.deleted_at, now), item.deleted_by)} · ${T.keptUntil(dayText(keptUntil))}`}
          {lockedUntil && ` · ${T.lockedUntil(dayText(lockedUntil))}`}
        </span>
      </span>
      <span className="hint numeric">{amount}</span>
      <button
        className="button button-small"
        type="button"
        disabled={busy}
        aria-label={T.restoreLabel(name)}
        onClick={() => void onRestore()}
      >
        {T.restore}
      </button>
      {canPurge && (
        <button
          className="button button-small button-quiet"
          type="button"
          disabled={busy}
          aria-label={T.purgeLabel(name)}
          onClick={() => setAsking(true)}
        >
          {T.purge}
        </button>
      )}
      {asking && (
        <PurgeDialog
          title={T.purgeTitle(name)}
          hint={purgeHint}
          busy={busy}
          onConfirm={() => run(() => purge(item.id))}
          onClose={() => setAsking(false)}
        />
      )}
    </li>
  );
}
