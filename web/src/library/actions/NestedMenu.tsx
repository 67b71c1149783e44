// A menu at a point of the window. A submenu replaces its parent, so that it also fits on a phone.

import "./actions.css";
import { useLayoutEffect, useRef, useState, type KeyboardEvent } from "react";
import { hasKeyboard } from "../../lib/keyboard";
import { Icon, type IconName } from "../../ui/Icon";
import { withSeparators } from "../../ui/menus/groups";
import { MENU_ITEMS, onMenuKey } from "../../ui/menus/menuKeys";
import { SELECTION } from "../selection/strings";
import { menuPosition, type Anchor } from "./position";

export interface MenuEntry {
  key: string;
  group?: string;
  name: string;
  note?: string;
  shortcut?: string;
  icon?: IconName;
  /** Either this or `items`. */
  run?: () => void;
  items?: readonly MenuEntry[];
}

interface NestedMenuProps {
  label: string;
  anchor: Anchor;
  items: readonly MenuEntry[];
  onClose: () => void;
}

export function NestedMenu({ label, anchor, items, onClose }: NestedMenuProps) {
  const menu = useRef<HTMLDivElement>(null);
  const [openKey, setOpenKey] = useState<string | null>(null);
  const lastKey = useRef<string | null>(null);
  const parent = items.find(({ key }) => key === openKey);
  const entries = () => [...(menu.current?.querySelectorAll<HTMLElement>(MENU_ITEMS) ?? [])];

  // After each render, because entries can arrive while the menu is open.
  useLayoutEffect(() => {
    const element = menu.current;
    if (!element) return;
    // The body's width excludes the gutter that is reserved for the scrollbar.
    const view = { width: document.body.clientWidth, height: innerHeight };
    const { x, y } = menuPosition(anchor, element.getBoundingClientRect(), view);
    element.style.translate = `${x}px ${y}px`;
    if (element.contains(document.activeElement)) return;
    // The first entry of a submenu leads back.
    const index = parent ? 1 : items.findIndex(({ key }) => key === lastKey.current);
    entries()[Math.max(0, index)]?.focus({ preventScroll: true });
  });
  useLayoutEffect(() => {
    const onOutside = ({ target }: Event) => {
      // A click on the button that opened the menu closes it by itself.
      const own = [menu.current, anchor.isToggle ? anchor.opener : null];
      if (!own.some((element) => element?.contains(target as Node))) onClose();
    };
    addEventListener("pointerdown", onOutside);
    addEventListener("wheel", onOutside, { passive: true });
    return () => {
      removeEventListener("pointerdown", onOutside);
      removeEventListener("wheel", onOutside);
    };
  }, [anchor, onClose]);

  const close = () => {
    anchor.opener?.focus({ preventScroll: true });
    onClose();
  };
  const choose = ({ key, items: inner, run }: MenuEntry) => {
    if (inner) {
      lastKey.current = key;
      setOpenKey(key);
    } else {
      close();
      run?.();
    }
  };
  const onKeyDown = (event: KeyboardEvent) => {
    // The page's shortcuts don't apply in a menu.
    event.stopPropagation();
    const { key } = event;
    const all = entries();
    const focused = document.activeElement as HTMLElement;
    const at = all.indexOf(focused);
    if (key === "ArrowLeft") setOpenKey(null);
    else if (key === "ArrowRight" && focused.ariaHasPopup) focused.click();
    else if (/^\S$/.test(key) && !event.ctrlKey && !event.metaKey) {
      const following = [...all.slice(at + 1), ...all.slice(0, at)];
      following.find(({ textContent }) => textContent?.toLowerCase().startsWith(key.toLowerCase()))?.focus();
    } else return onMenuKey(event, close);
    event.preventDefault();
  };

  return (
    <div
      ref={menu}
      className="nested-menu"
      role="menu"
      aria-label={parent?.name ?? label}
      onKeyDown={onKeyDown}
      onContextMenu={(event) => event.preventDefault()}
    >
      {parent && (
        <button
          className="nested-back"
          type="button"
          role="menuitem"
          tabIndex={-1}
          aria-label={SELECTION.back}
          onClick={() => setOpenKey(null)}
        >
          <Icon name="chevronLeft" />
          <span>{parent.name}</span>
        </button>
      )}
      {withSeparators(parent?.items ?? items, (entry) => (
        <button
          key={`${parent?.key}/${entry.key}`}
          type="button"
          role="menuitem"
          tabIndex={-1}
          aria-haspopup={entry.items && "menu"}
          onClick={() => choose(entry)}
        >
          {entry.icon && <Icon name={entry.icon} />}
          <span>{entry.name}</span>
          {entry.note && <span className="hint numeric">{entry.note}</span>}
          {entry.shortcut && hasKeyboard() && <span className="hint numeric">{entry.shortcut}</span>}
          {entry.items && <Icon name="chevronRight" />}
        </button>
      ))}
    </div>
  );
}
