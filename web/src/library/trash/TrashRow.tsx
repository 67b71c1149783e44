// One item in the trash, which can be restored or deleted permanently.

import { useState, type ReactNode } from "react";
import { useHasLevel } from "../../access/projectRole";
import type { TrashedVideo } from "../../api/types";
import { ago, dayText } from "../../lib/format";
import { useNow } from "../../lib/hooks";
import { notify } from "../../ui/notify";
import { unhide } from "../../lib/undoableDelete";
import { ACCESS } from "../../access/strings";
import { TRASH as T } from "./strings";
import { Dialog } from "../../ui/Dialog";
import { useChange } from "../../api/useChange";

interface TrashRowProps {
  item: Pick<TrashedVideo, "id" | "project" | "deleted_at" | "deleted_by" | "kept_until">;
  name: string;
  /** Why an upload from a disconnected site wasn't accepted. */
  heldBecause?: string | null;
  /** A line below the name. */
  detail?: ReactNode;
  /** Shown before the buttons. */
  amount: string;
  restoredText: string;
  purgeHint: string;
  restore: (id: string) => Promise<unknown>;
  purge: (id: string) => Promise<void>;
}

export function TrashRow(props: TrashRowProps) {
  const { item, name, heldBecause, detail, amount, restoredText, purgeHint, restore, purge } = props;
  const { busy, run } = useChange("trash", "videos", "facets", "markers");
  const now = useNow(60_000);
  const [asking, setAsking] = useState(false);
  const canPurge = useHasLevel(item.project, "manager");
  const onRestore = async () => {
    if (!(await run(() => restore(item.id)))) return;
    unhide([item.id]);
    notify(restoredText);
  };
  return (
    <li>
      <span className="team-name">
        {name}
        {detail && <span className="hint">{detail}</span>}
        {heldBecause && <span className="warn">{heldBecause}</span>}
        <span className="hint">
          {heldBecause
            ? T.held
            : `${T.deleted(ago(item.deleted_at, now), item.deleted_by)} · ${T.keptUntil(dayText(item.kept_until))}`}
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
        <Dialog title={T.purgeTitle(name)} onClose={() => setAsking(false)}>
          <p>{purgeHint}</p>
          <div className="dialog-actions">
            <button className="button" type="button" autoFocus onClick={() => setAsking(false)}>
              {ACCESS.cancel}
            </button>
            <button
              className="button button-danger"
              type="button"
              disabled={busy}
              onClick={() => void run(() => purge(item.id)).then(() => setAsking(false))}
            >
              {T.purge}
            </button>
          </div>
        </Dialog>
      )}
    </li>
  );
}
