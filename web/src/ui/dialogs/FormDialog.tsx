// A dialog with a form. It closes when the change is saved, and otherwise shows the error above its buttons.

import "../styles/form.css";
import { useQueryClient } from "@tanstack/react-query";
import { useState, type FormEvent, type ReactNode } from "react";
import { ACCESS } from "../../access/strings";
import { Dialog } from "./Dialog";
import { messageOf } from "../../lib/errors";

interface FormDialogProps {
  title: string;
  /** The label of the submit button. */
  action: string;
  /** The keys of the queries that the change affects. */
  refetch: readonly string[];
  onSubmit: (fields: FormData) => Promise<unknown>;
  onClose: () => void;
  wide?: boolean;
  children: ReactNode;
}

export function FormDialog({ action, refetch, onSubmit, children, ...dialog }: FormDialogProps) {
  const { onClose } = dialog;
  const client = useQueryClient();
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    if (busy) return;
    setBusy(true);
    setProblem(null);
    try {
      await onSubmit(new FormData(event.currentTarget));
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
    }
    setBusy(false);
    for (const key of refetch) void client.invalidateQueries({ queryKey: [key] });
  };
  return (
    <Dialog {...dialog}>
      <form className="form-stack" onSubmit={(event) => void submit(event)}>
        {children}
        {problem && (
          <p className="bad" role="alert">
            {problem}
          </p>
        )}
        <DialogActions close={ACCESS.cancel} onClose={onClose}>
          {/* A disabled button would lose the focus. */}
          <button className="button button-primary" type="submit" aria-disabled={busy}>
            {action}
          </button>
        </DialogActions>
      </form>
    </Dialog>
  );
}

interface DialogActionsProps {
  /** The label of the button that closes the dialog. */
  close: string;
  onClose: () => void;
  children?: ReactNode;
}

export function DialogActions({ close, onClose, children }: DialogActionsProps) {
  return (
    <div className="dialog-actions">
      <button className="button" type="button" onClick={onClose}>
        {close}
      </button>
      {children}
    </div>
  );
}
