// The places of the library on small screens, where they have no column.

import { useEffect } from "react";
import { onNavigate } from "../../lib/router";
import { LIBRARY } from "../strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import Places, { type PlacesProps } from "./Sidebar";

export default function PlacesDialog({ onClose, ...props }: PlacesProps & { onClose: () => void }) {
  useEffect(() => onNavigate(onClose), [onClose]);
  return (
    <Dialog title={LIBRARY.browse} onClose={onClose}>
      <div className="places">
        <Places {...props} />
      </div>
    </Dialog>
  );
}
