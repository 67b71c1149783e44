// The menu of a bin: a new bin inside it, rename, move and delete.

import { useState, type RefObject } from "react";
import { usePermissions } from "../../access/permissions";
import { isWithin } from "../search/filter";
import { BINS as B } from "./strings";
import { LazyShareDialog } from "../../review/links/LazyShareDialog";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Dialog } from "../../ui/dialogs/Dialog";
import { targetsOf, type PlacedBin } from "./binTree";
import { useBinActions } from "./useBins";
import { useQueryClient } from "@tanstack/react-query";
import { addToStringout } from "../../editing/stringouts/add";
import { MARKS } from "../../playback/strings";

interface BinMenuProps {
  bin: PlacedBin;
  all: readonly PlacedBin[];
  buttonRef?: RefObject<HTMLButtonElement | null>;
  /** The bin by which the library is filtered. */
  chosen: string | null;
  onChoose: (bin: string | null) => void;
  /** Shows a field for the name of a new bin inside this one, or for its own. */
  onName: (what: "create" | "rename") => void;
}

export function BinMenu({ bin, all, buttonRef, chosen, onChoose, onName }: BinMenuProps) {
  const client = useQueryClient();
  const { remove } = useBinActions();
  const can = usePermissions([bin.project]);
  const [isMoving, setMoving] = useState(false);
  const [isSharing, setSharing] = useState(false);
  const onDelete = () => {
    // The library must not stay filtered by a bin that is gone.
    const isChosen = chosen !== null && isWithin(all, chosen, bin.id);
    remove(bin, () => isChosen && onChoose(chosen));
    if (isChosen) onChoose(null);
  };
  return (
    <>
      <ActionMenu
        label={B.actions(bin.path)}
        text=""
        icon="dots"
        down
        {...(buttonRef && { buttonRef })}
        items={[
          { key: "create", name: B.newInside, run: () => onName("create") },
          { key: "rename", name: B.rename, run: () => onName("rename") },
          { key: "move", name: B.move, run: () => setMoving(true) },
          { key: "stringout", name: MARKS.stringout, run: () => addToStringout(client, { bin }, true) },
          ...(can.share ? [{ key: "share", name: B.share, run: () => setSharing(true) }] : []),
          { key: "delete", name: B.delete, run: onDelete },
        ]}
      />
      {isSharing && (
        <LazyShareDialog name={bin.name} items={[{ bin: bin.id }]} onClose={() => setSharing(false)} />
      )}
      {isMoving && <MoveDialog bin={bin} all={all} onClose={() => setMoving(false)} />}
    </>
  );
}

interface MoveDialogProps {
  bin: PlacedBin;
  all: readonly PlacedBin[];
  onClose: () => void;
}

function MoveDialog({ bin, all, onClose }: MoveDialogProps) {
  const { move } = useBinActions();
  const targets: (PlacedBin | null)[] = targetsOf(bin, all);
  if (bin.parent) targets.unshift(null);
  return (
    <Dialog title={B.moveTitle(bin.path)} onClose={onClose}>
      <p className="hint">{targets.length > 0 ? B.moveHint : B.noTarget}</p>
      <ul className="bin-targets">
        {targets.map((target) => (
          <li key={target?.id ?? ""}>
            <button
              type="button"
              onClick={() => {
                onClose();
                void move(bin, target);
              }}
            >
              {target?.path ?? B.top}
            </button>
          </li>
        ))}
      </ul>
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {B.cancel}
        </button>
      </div>
    </Dialog>
  );
}
