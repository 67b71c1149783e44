// A button that opens a menu with one selected option, and perhaps a second menu behind its last entry.

import "./styles/menu.css";
import { useId, useLayoutEffect, useRef, useState, type KeyboardEvent, type ReactNode } from "react";
import { Icon, type IconName } from "./Icon";
import { MENU_ITEMS, onMenuKey, onPressOutside } from "./menuKeys";

interface Choices<T> {
  label: string;
  /** The selected option, in words. */
  value: string;
  options: readonly { value: T; name: string; note?: string }[];
  chosen: T;
  onChoose: (value: T) => void;
}

/** What a menu gets that is drawn in the place of the first one. */
export interface MenuControls {
  close: () => void;
  /** This and `onKeyDown` belong to the element with the role of a menu. */
  id: string;
  onKeyDown: (event: KeyboardEvent) => void;
}

/** A second menu. */
export interface More {
  label: string;
  /** The selected option, in words. */
  value: string;
  render: (controls: MenuControls) => ReactNode;
}

interface MenuProps<T> extends Choices<T> {
  icon: IconName;
  more?: More | null;
}

/** The bar at the top of the page, and some air. */
const ABOVE = 58;

export function Menu<T extends string | number | null>({ icon, more = null, ...choices }: MenuProps<T>) {
  const [open, setOpen] = useState<"first" | "more" | null>(null);
  const root = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const id = useId();
  const second = open === "more" ? more : null;
  const { label, value, options, chosen, onChoose } = choices;

  useLayoutEffect(() => {
    if (!open) return;
    const top = root.current?.getBoundingClientRect().top ?? 0;
    root.current?.style.setProperty("--room", `${Math.max(150, top - ABOVE)}px`);
    focusChosen(root.current);
    return onPressOutside(root.current, () => setOpen(null));
  }, [open]);

  const close = () => {
    setOpen(null);
    button.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "ArrowRight" && document.activeElement?.ariaHasPopup) setOpen("more");
    else if (event.key === "ArrowLeft" && second) setOpen("first");
    else return onMenuKey(event, close);
    event.stopPropagation();
    event.preventDefault();
  };

  return (
    <div className="menu" ref={root}>
      <button
        ref={button}
        className="control control-text"
        type="button"
        aria-haspopup="menu"
        aria-expanded={open !== null}
        aria-controls={open ? id : undefined}
        aria-label={`${label}: ${value}`}
        title={label}
        onClick={() => setOpen((was) => (was ? null : "first"))}
      >
        <Icon name={icon} />
        <span className="numeric">{value}</span>
      </button>
      {open && (
        <div className="menu-list menu-choices">
          {second ? (
            second.render({ close, id, onKeyDown })
          ) : (
            <div className="menu-items" role="menu" id={id} aria-label={label} onKeyDown={onKeyDown}>
              <Options
                options={options}
                chosen={chosen}
                onChoose={(next) => {
                  onChoose(next);
                  close();
                }}
              />
              {more && (
                <button
                  className="menu-more"
                  type="button"
                  role="menuitem"
                  aria-haspopup="menu"
                  tabIndex={-1}
                  onClick={() => setOpen("more")}
                >
                  <Icon name="check" />
                  <span>{more.label}</span>
                  <span className="hint">{more.value}</span>
                  <Icon name="chevronRight" />
                </button>
              )}
            </div>
          )}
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
