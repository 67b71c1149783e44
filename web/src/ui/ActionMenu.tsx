// A button that opens a menu of actions.

import "./styles/menu.css";
import { useId, useLayoutEffect, useRef, useState, type KeyboardEvent, type RefObject } from "react";
import { Icon, type IconName } from "./Icon";

interface ActionMenuProps {
  /** For screen readers; `text` is the visible text. */
  label: string;
  text: string;
  icon: IconName;
  disabled?: boolean;
  /** Normal instead of small size. */
  large?: boolean;
  /** Opens below the button instead of above. */
  down?: boolean;
  buttonRef?: RefObject<HTMLButtonElement | null>;
  /** `checked`: for an item that is switched on and off, which leaves the menu open. */
  items: readonly { key: string; name: string; note?: string; checked?: boolean; run: () => void }[];
}

const ITEMS = "[role^=menuitem]";

export function ActionMenu(props: ActionMenuProps) {
  const { label, text, icon, items, disabled = false, large = false, down = false } = props;
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const ownButton = useRef<HTMLButtonElement>(null);
  const button = props.buttonRef ?? ownButton;
  const id = useId();

  useLayoutEffect(() => {
    if (!open) return;
    root.current?.querySelector<HTMLElement>(ITEMS)?.focus({ preventScroll: true });
    root.current?.querySelector("[role=menu]")?.scrollIntoView({ block: "nearest" });
    const onPointerDown = (event: globalThis.PointerEvent) => {
      if (!root.current?.contains(event.target as Node)) setOpen(false);
    };
    addEventListener("pointerdown", onPointerDown);
    return () => removeEventListener("pointerdown", onPointerDown);
  }, [open]);

  const close = () => {
    setOpen(false);
    button.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const entries = [...(root.current?.querySelectorAll<HTMLElement>(ITEMS) ?? [])];
    const at = entries.indexOf(document.activeElement as HTMLElement);
    if (event.key === "Escape" || event.key === "Tab") close();
    else if (event.key === "ArrowDown") entries[(at + 1) % entries.length]?.focus();
    else if (event.key === "ArrowUp") entries[(at - 1 + entries.length) % entries.length]?.focus();
    else if (event.key === "Home") entries[0]?.focus();
    else if (event.key === "End") entries.at(-1)?.focus();
    else if (event.key !== "Enter" && event.key !== " ") return;
    // The surrounding components must not handle these keys too.
    event.stopPropagation();
    if (event.key !== "Enter" && event.key !== " " && event.key !== "Tab") event.preventDefault();
  };

  return (
    <div className={down ? "menu menu-down" : "menu"} ref={root}>
      <button
        ref={button}
        className={!text ? "icon-button" : large ? "button" : "button button-small"}
        type="button"
        disabled={disabled}
        aria-haspopup="menu"
        aria-expanded={open}
        aria-controls={open ? id : undefined}
        aria-label={label}
        onClick={() => setOpen((was) => !was)}
      >
        <Icon name={icon} />
        {text}
      </button>
      {open && (
        <div className="menu-list" role="menu" id={id} aria-label={label} onKeyDown={onKeyDown}>
          {items.map(({ key: name, ...item }) => (
            <button
              key={name}
              type="button"
              {...(item.checked === undefined
                ? { role: "menuitem" }
                : { role: "menuitemcheckbox", "aria-checked": item.checked })}
              tabIndex={-1}
              onClick={() => {
                if (item.checked === undefined) close();
                item.run();
              }}
            >
              {item.checked !== undefined && <Icon name="check" />}
              <span>{item.name}</span>
              {item.note && <span className="hint">{item.note}</span>}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
