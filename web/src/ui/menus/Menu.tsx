// A button that opens a menu with one selected option.

import "../styles/menu.css";
import { useId, useLayoutEffect, useRef, useState, type CSSProperties, type KeyboardEvent } from "react";
import { Icon, type IconName } from "../Icon";
import { MENU_ITEMS, onMenuKey, onPressOutside } from "./menuKeys";

interface Choices<T> {
  label: string;
  /** The selected option, in words. */
  value: string;
  options: readonly { value: T; name: string; note?: string }[];
  chosen: T;
  onChoose: (value: T) => void;
}

/** For a menu that renders its own entries. */
export interface MenuControls {
  close: () => void;
  /** This and `onKeyDown` belong to the element with the role of a menu. */
  id: string;
  onKeyDown: (event: KeyboardEvent) => void;
}

interface MenuProps<T> extends Choices<T> {
  icon: IconName;
}

/** The top bar and a margin. */
const ABOVE_PX = 58;

/** The height that a menu can have above its button. */
export function roomAbove(button: HTMLElement | null): CSSProperties {
  const top = button?.getBoundingClientRect().top ?? 0;
  return { maxHeight: `${Math.max(150, top - ABOVE_PX)}px` };
}

export function Menu<T extends string | number | null>(props: MenuProps<T>) {
  const { icon, label, value, options, chosen, onChoose } = props;
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const id = useId();

  useLayoutEffect(() => {
    if (!open) return;
    focusChosen(root.current);
    return onPressOutside(root.current, () => setOpen(false));
  }, [open]);

  const close = () => {
    setOpen(false);
    button.current?.focus();
  };

  return (
    <div className="menu" ref={root}>
      <button
        ref={button}
        className="control control-text"
        type="button"
        aria-haspopup="menu"
        aria-expanded={open}
        aria-controls={open ? id : undefined}
        aria-label={`${label}: ${value}`}
        title={label}
        onClick={() => setOpen(!open)}
      >
        <Icon name={icon} />
        <span className="numeric">{value}</span>
      </button>
      {open && (
        <div className="menu-list menu-choices" style={roomAbove(button.current)}>
          <div
            className="menu-items"
            role="menu"
            id={id}
            aria-label={label}
            onKeyDown={(event) => onMenuKey(event, close)}
          >
            <Options
              options={options}
              chosen={chosen}
              onChoose={(next) => {
                onChoose(next);
                close();
              }}
            />
          </div>
        </div>
      )}
    </div>
  );
}

/** Gives the focus to the selected entry of a menu, or else to the first one. */
export function focusChosen(menu: HTMLElement | null) {
  const chosen = menu?.querySelector<HTMLElement>("[aria-checked=true]");
  (chosen ?? menu?.querySelector<HTMLElement>(MENU_ITEMS))?.focus();
}

type OptionsProps<T> = Pick<Choices<T>, "options" | "chosen" | "onChoose">;

export function Options<T extends string | number | null>({ options, chosen, onChoose }: OptionsProps<T>) {
  return options.map((option) => (
    <button
      key={String(option.value)}
      type="button"
      role="menuitemradio"
      aria-checked={option.value === chosen}
      tabIndex={-1}
      data-value={String(option.value)}
      onClick={() => onChoose(option.value)}
    >
      <Icon name="check" />
      <span className="numeric">{option.name}</span>
      {option.note && <span className="hint numeric">{option.note}</span>}
    </button>
  ));
}
