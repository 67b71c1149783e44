// A button that opens a small panel below itself, for content that is no plain menu.

import "../styles/menu.css";
import { useId, useLayoutEffect, useRef, useState, type ReactNode } from "react";
import { Icon, type IconName } from "../Icon";
import { onPressOutside } from "./menuKeys";

interface PopoverProps {
  label: string;
  icon: IconName;
  isPrimary?: boolean;
  children: ReactNode;
}

export function Popover({ label, icon, isPrimary = false, children }: PopoverProps) {
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    if (!open) return;
    root.current?.querySelector<HTMLElement>(".popover a, .popover button")?.focus({ preventScroll: true });
    return onPressOutside(root.current, (target) => {
      // Undo in a notification concerns what was done in here.
      if (!target.closest(".toasts")) setOpen(false);
    });
  }, [open]);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: only Escape, from whatever has the focus inside.
    <div
      className="menu menu-down"
      ref={root}
      onKeyDown={(event) => {
        if (event.key !== "Escape" || !open || (event.target as HTMLElement).closest("dialog")) return;
        event.stopPropagation();
        setOpen(false);
        button.current?.focus();
      }}
    >
      <button
        ref={button}
        className={isPrimary ? "button button-small button-primary" : "button button-small"}
        type="button"
        aria-label={label}
        title={label}
        aria-expanded={open}
        aria-controls={open ? id : undefined}
        onClick={() => setOpen((was) => !was)}
      >
        <Icon name={icon} />
        <span className="button-word">{label}</span>
      </button>
      {open && (
        <section className="popover" id={id} aria-label={label}>
          {children}
        </section>
      )}
    </div>
  );
}
