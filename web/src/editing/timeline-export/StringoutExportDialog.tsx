// Exports a string-out for an NLE.

import { useState, type ReactNode } from "react";
import type { Stringout } from "../../api/types";
import { PLAYER } from "../../playback/strings";
import { StringoutTranscriptRows } from "../../transcript/ExportRows";
import { Dialog } from "../../ui/dialogs/Dialog";
import { SUBCLIPS } from "../subclips/strings";
import { exportStringout } from "./api";
import { EXPORT } from "./dialogStrings";
import { FormatRows } from "./ExportRow";

interface StringoutExportDialogProps {
  stringout: Stringout;
  onClose: () => void;
  /** Further rows, shown above the formats. */
  children?: ReactNode;
}

export default function StringoutExportDialog({ stringout, onClose, children }: StringoutExportDialogProps) {
  // Shown in the dialog, which would cover a notification.
  const [error, setError] = useState<string | null>(null);
  const isEmpty = stringout.item_count === stringout.gap_count;
  return (
    <Dialog title={SUBCLIPS.export} onClose={onClose}>
      {children && <div>{children}</div>}
      <div>
        <p className="hint">{isEmpty ? EXPORT.stringoutEmpty : EXPORT.stringoutHint}</p>
        <FormatRows
          stem={stringout.name}
          disabled={isEmpty}
          request={(format, params) => exportStringout(stringout.id, format, params)}
          onDone={onClose}
          onError={setError}
        />
        <StringoutTranscriptRows stringout={stringout} onDone={onClose} onError={setError} />
      </div>
      {error && (
        <p className="bad" role="alert">
          {error}
        </p>
      )}
      <div className="dialog-actions">
        <button className="button" type="button" onClick={onClose}>
          {PLAYER.close}
        </button>
      </div>
    </Dialog>
  );
}
