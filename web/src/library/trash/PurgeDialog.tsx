// Asks before anything is deleted permanently.

import { ACCESS } from "../../access/strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { TRASH as T } from "./strings";

interface PurgeDialogProps {
  title: string;
  hint: string;
  busy: boolean;
  onConfirm: () => Promise<unknown>;
  onClose: () => void;
}

export function PurgeDialog({ title, hint, busy, onConfirm, onClose }: PurgeDialogProps) {
  return (
    <Dialog title={title} onClose={onClose}>
      <p>{hint}</p>
      <div className="dialog-actions">
        <button className="button" type="button" autoFocus disabled={busy} onClick={onClose}>
          {ACCESS.cancel}
        </button>
        <button
          className="button button-danger"
          type="button"
          disabled={busy}
          onClick={() => void onConfirm().then(onClose)}
        >
          {T.purge}
        </button>
      </div>
    </Dialog>
  );
}
