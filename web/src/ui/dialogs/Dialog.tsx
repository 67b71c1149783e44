// A modal dialog. The browser's dialog element traps the focus and restores it.

import "../styles/dialog.css";
import type { ReactNode } from "react";
import { DialogToasts } from "../Toasts";
import { useModal } from "./useModal";

interface DialogProps {
  title: string;
  onClose: () => void;
  wide?: boolean;
  children: ReactNode;
}

export function Dialog({ title, onClose, wide = false, children }: DialogProps) {
  const dialog = useModal();
  return (
    <dialog
      ref={dialog}
      className={wide ? "dialog dialog-wide" : "dialog"}
      aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      onClick={(event) => {
        if (event.target === dialog.current) onClose();
      }}
    >
      <div className="dialog-body">
        <h2>{title}</h2>
        {children}
      </div>
      <DialogToasts />
    </dialog>
  );
}
