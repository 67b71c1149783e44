// The bar with the number of selected items and their actions. Actions that don't fit move into a menu.

import "../../ui/styles/menu.css";
import { useLayoutEffect, useRef, useState, type ReactNode } from "react";
import { useShown } from "../../app/shown";
import { ActionMenu } from "../../ui/menus/ActionMenu";
import { Icon } from "../../ui/Icon";
import type { Anchor } from "../actions/position";
import type { Action } from "../actions/useActions";
import { SELECTION } from "./strings";
import { NestedMenu } from "../actions/NestedMenu";

/** The actions that stay in the bar longest come last. Unlisted ones move into the menu first. */
const PRIORITY = ["delete", "stringout", "labels", "download", "share", "pull", "proxies"];

/** These apply only to some selections. In the bar, they would displace other buttons as the selection changes. */
const MENU_ONLY = ["stack", "retry", "export", "originals", "folder", "move"];

interface ToolbarProps {
  count: number;
  total: number;
  actions: readonly Action[];
  isBusy?: boolean;
  isLoadingAll: boolean;
  loadingText: string;
  onAll: () => void;
  onClear: () => void;
  children?: ReactNode;
}

export function Toolbar(props: ToolbarProps) {
  const { count, total, actions, isLoadingAll, onAll, onClear } = props;
  const disabled = props.isBusy || isLoadingAll;
  useShown("selection");
  const [anchor, setAnchor] = useState<Anchor | null>(null);
  const buttons = actions.filter(({ key }) => !MENU_ONLY.includes(key));
  const { bar, surplus } = useSurplus(buttons);
  const byPriority = buttons.toSorted((a, b) => PRIORITY.indexOf(a.key) - PRIORITY.indexOf(b.key));
  const isInMenu = (action: Action) => !byPriority.slice(surplus).includes(action);

  // Works with any focus, unless another component handled the key.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const field = (event.target as HTMLElement).closest("input:not([type=checkbox]), dialog");
      if (event.key === "Escape" && !event.defaultPrevented && !field) onClear();
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [onClear]);

  return (
    <>
      <div ref={bar} className="selection" role="toolbar" aria-label={SELECTION.label}>
        <span className="selection-count numeric" role="status">
          {SELECTION.selected(count)}
        </span>
        {count < total && (
          <button
            className="button button-small button-quiet"
            type="button"
            disabled={disabled}
            onClick={onAll}
          >
            {isLoadingAll ? props.loadingText : SELECTION.selectAll(total)}
          </button>
        )}
        <span className="selection-space" />
        {actions
          .filter((action) => !isInMenu(action))
          .map(({ key, name, label = name, icon, isPrimary, items, run }) =>
            items ? (
              <ActionMenu
                key={key}
                label={label}
                text={name}
                icon={icon}
                isPrimary={isPrimary ?? false}
                disabled={disabled}
                items={items}
              />
            ) : (
              <button
                key={key}
                className={isPrimary ? "button button-small button-primary" : "button button-small"}
                type="button"
                disabled={disabled}
                onClick={run}
              >
                <Icon name={icon} />
                {name}
              </button>
            ),
          )}
        {actions.some(isInMenu) && (
          <button
            className="icon-button"
            type="button"
            disabled={disabled}
            aria-label={SELECTION.more}
            title={SELECTION.more}
            aria-haspopup="menu"
            aria-expanded={anchor !== null}
            onClick={({ currentTarget: opener }) => {
              const { left, top } = opener.getBoundingClientRect();
              setAnchor(anchor ? null : { x: left, y: top - 8, opener, isToggle: true });
            }}
          >
            <Icon name="dots" />
          </button>
        )}
        {props.children}
        <button className="icon-button" type="button" aria-label={SELECTION.clear} onClick={onClear}>
          <Icon name="cancel" />
        </button>
      </div>
      {anchor && (
        <NestedMenu
          label={SELECTION.more}
          anchor={anchor}
          items={actions.filter(isInMenu)}
          onClose={() => setAnchor(null)}
        />
      )}
    </>
  );
}

/** The number of actions that don't fit into one row, or into two on a phone. */
function useSurplus(actions: readonly Action[]) {
  const bar = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(innerWidth);
  const layout = [width, ...actions.map(({ key }) => key)].join();
  const [measured, setMeasured] = useState({ layout, surplus: 0 });
  const surplus = measured.layout === layout ? measured.surplus : 0;
  useLayoutEffect(() => {
    const onResize = () => setWidth(innerWidth);
    addEventListener("resize", onResize);
    return () => removeEventListener("resize", onResize);
  }, []);
  useLayoutEffect(() => {
    const element = bar.current;
    if (!element) return;
    const measure = () => {
      const last = element.lastElementChild as HTMLElement;
      const isWrapped = last.offsetTop > last.offsetHeight * (width < 600 ? 2 : 1);
      if (isWrapped && surplus < actions.length) setMeasured({ layout, surplus: surplus + 1 });
    };
    measure();
    // In the next frame, because resizing an element in its observer raises an error.
    let frame = 0;
    const observer = new ResizeObserver(() => {
      frame = requestAnimationFrame(measure);
    });
    observer.observe(element);
    return () => {
      observer.disconnect();
      cancelAnimationFrame(frame);
    };
  }, [layout, width, surplus, actions.length]);
  return { bar, surplus };
}
