// The row above the trash: select all, actions on the selection, and "Empty trash".

import { useState } from "react";
import { useMe } from "../../access/api";
import { useChange } from "../../api/useChange";
import { unhide } from "../../lib/undoableDelete";
import { Icon } from "../../ui/Icon";
import { notify } from "../../ui/notify";
import { hasRole } from "../../access/projectRole";
import { SELECTION } from "../selection/strings";
import {
  deleteForGood,
  purgeComment,
  purgeSubclip,
  restoreComment,
  restoreSubclip,
  restoreVideo,
} from "./api";
import { applyToAll, type TrashItem } from "./bulk";
import { PurgeDialog } from "./PurgeDialog";
import { TRASH as T } from "./strings";
import { purgeStringout, restoreStringout } from "../../editing/stringouts/api";

const RESTORE = {
  video: restoreVideo,
  comment: restoreComment,
  stringout: restoreStringout,
  subclip: restoreSubclip,
};
const PURGE = {
  video: (id: string) => deleteForGood(id, false),
  comment: purgeComment,
  stringout: purgeStringout,
  subclip: purgeSubclip,
};

interface TrashBarProps {
  /** Those that are loaded. */
  items: readonly TrashItem[];
  selected: readonly TrashItem[];
  onSelect: (ids: ReadonlySet<string>) => void;
  loadAll: () => Promise<readonly TrashItem[]>;
}

export function TrashBar({ items, selected, onSelect, loadAll }: TrashBarProps) {
  const me = useMe().data;
  const { busy, run } = useChange("trash", "videos", "facets", "markers", "stringouts", "subclips");
  // Fixed when the dialog opens, so that nothing is deleted that the user hasn't been told about.
  const [asked, setAsked] = useState<readonly TrashItem[] | null>(null);
  const canPurge = ({ project }: TrashItem) => hasRole(me, "manager", project);
  const report = ({ done, errors }: Awaited<ReturnType<typeof applyToAll>>, text: typeof T.purgedItems) => {
    if (done.length > 0) notify(text(done.length));
    if (errors.length > 0) notify(`${T.skipped(errors.length)} ${errors[0]}`, { tone: "bad" });
    onSelect(new Set());
  };
  const restore = async () => {
    const result = await applyToAll(selected, "videos", ({ id, kind }) => RESTORE[kind](id));
    unhide(result.done);
    report(result, T.restoredItems);
  };
  const purge = async (all: readonly TrashItem[]) => {
    const result = await applyToAll(all, "comments", ({ id, kind }) => PURGE[kind](id));
    report(result, T.purgedItems);
  };
  const isAll = selected.length === items.length;
  return (
    <div className="trash-bar">
      <label className="numeric">
        <input
          className="checkbox"
          type="checkbox"
          checked={isAll}
          aria-label={SELECTION.selectAll(items.length)}
          onChange={() => onSelect(new Set(isAll ? [] : items.map(({ id }) => id)))}
        />
        {selected.length > 0 ? SELECTION.selected(selected.length) : SELECTION.selectAll(items.length)}
      </label>
      {selected.length > 0 && (
        <button
          className="button button-small"
          type="button"
          disabled={busy}
          onClick={() => void run(restore)}
        >
          {T.restore}
        </button>
      )}
      {(selected.length > 0 ? selected.every(canPurge) : items.some(canPurge)) && (
        <button
          className="button button-small"
          type="button"
          disabled={busy}
          onClick={() =>
            selected.length > 0
              ? setAsked(selected)
              : void run(async () => setAsked((await loadAll()).filter(canPurge)))
          }
        >
          <Icon name="trash" />
          {selected.length > 0 ? T.purge : T.emptyTrash}
        </button>
      )}
      {asked && (
        <PurgeDialog
          title={T.purgeTitle(T.items(asked.length))}
          hint={purgeHint(asked)}
          busy={busy}
          onConfirm={() => run(() => purge(asked))}
          onClose={() => setAsked(null)}
        />
      )}
    </div>
  );
}

function purgeHint(items: readonly TrashItem[]): string {
  if (items.some(({ kind }) => kind === "video")) return T.purgeItemsHint;
  return items.every(({ kind }) => kind === "comment") ? T.purgeCommentsHint : T.purgeOthersHint;
}
