// A button that opens a menu of actions.

import "../styles/menu.css";
import { useId, useLayoutEffect, useRef, useState, type RefObject } from "react";
import { Icon, type IconName } from "../Icon";
import { hasKeyboard } from "../../lib/keyboard";
import { withSeparators } from "./groups";
import { MENU_ITEMS, onMenuKey, onPressOutside } from "./menuKeys";

interface ActionMenuProps {
  /** For screen readers; `text` is the visible text. */
  label: string;
  text: string;
  icon: IconName;
  disabled?: boolean;
  /** Normal instead of small size. */
  large?: boolean;
  isPrimary?: boolean;
  /** Opens below the button instead of above. */
  down?: boolean;
  buttonRef?: RefObject<HTMLButtonElement | null>;
  /** `checked`: for an item that is switched on and off, which leaves the menu open. */
  items: readonly {
    key: string;
    group?: string;
    name: string;
    note?: string;
    shortcut?: string;
    warning?: string;
    checked?: boolean;
    run: () => void;
  }[];
}

export function ActionMenu(props: ActionMenuProps) {
  const { label, text, icon, items, disabled = false, large = false, down = false } = props;
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const ownButton = useRef<HTMLButtonElement>(null);
  const button = props.buttonRef ?? ownButton;
  const id = useId();

  useLayoutEffect(() => {
    if (!open) return;
    root.current?.querySelector<HTMLElement>(MENU_ITEMS)?.focus({ preventScroll: true });
    root.current?.querySelector("[role=menu]")?.scrollIntoView({ block: "nearest" });
    return onPressOutside(root.current, () => setOpen(false));
  }, [open]);

  const close = () => {
    setOpen(false);
    button.current?.focus();
  };

  const shape = !text ? "icon-button" : large ? "button" : "button button-small";
  return (
    <div className={down ? "menu menu-down" : "menu"} ref={root}>
      <button
        ref={button}
        className={props.isPrimary ? `${shape} button-primary` : shape}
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
        <div
          className="menu-list"
          role="menu"
          id={id}
          aria-label={label}
          onKeyDown={(event) => onMenuKey(event, close)}
        >
          {withSeparators(items, ({ key: name, ...item }) => (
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
              {item.shortcut && hasKeyboard() && <span className="hint">{item.shortcut}</span>}
              {item.warning && <span className="warn">{item.warning}</span>}
            </button>
          ))}
        </div>
      )}
    </div>
  );
}
