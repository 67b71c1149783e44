// The toolbar for the selected videos.

import "../../ui/styles/menu.css";
import { useLayoutEffect } from "react";
import type { Video } from "../../api/types";
import { useShown } from "../../app/shown";
import { keysEverywhere } from "../../lib/singleKeys";
import { ActionMenu } from "../../ui/ActionMenu";
import { Icon } from "../../ui/Icon";
import { useActions } from "../actions/useActions";
import { SELECTION } from "./strings";

interface SelectionBarProps {
  videos: readonly Video[];
  total: number;
  /** The rest of the list is being loaded, to be selected too. */
  isLoadingAll: boolean;
  onAll: () => void;
  onClear: () => void;
  onDelete: (ids: readonly string[]) => void;
}

export default function SelectionBar(props: SelectionBarProps) {
  const { videos, total, isLoadingAll, onAll, onClear, onDelete } = props;
  const { actions, dialogs, isBusy } = useActions(videos, onDelete);
  const disabled = isBusy || isLoadingAll;
  const openLabels = isLoadingAll ? undefined : actions.find(({ key }) => key === "labels")?.run;
  useShown("selection");

  // Works with any focus, unless another component handled the key.
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const field = (event.target as HTMLElement).closest("input:not([type=checkbox]), dialog");
      if (event.key === "Escape" && !event.defaultPrevented && !field) onClear();
      const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey && keysEverywhere();
      if (event.key === "t" && isPlain && !field) {
        event.preventDefault();
        openLabels?.();
      }
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, [onClear, openLabels]);

  return (
    <div className="selection" role="toolbar" aria-label={SELECTION.label}>
      <span className="selection-count numeric" role="status">
        {SELECTION.selected(videos.length)}
      </span>
      {videos.length < total && (
        <button
          className="button button-small button-quiet"
          type="button"
          disabled={disabled}
          onClick={onAll}
        >
          {isLoadingAll ? SELECTION.loading : SELECTION.selectAll(total)}
        </button>
      )}
      <span className="selection-space" />
      {actions.map(({ key, name, label = name, icon, items, run }) =>
        items ? (
          <ActionMenu key={key} label={label} text={name} icon={icon} disabled={disabled} items={items} />
        ) : (
          <button key={key} className="button button-small" type="button" disabled={disabled} onClick={run}>
            <Icon name={icon} />
            {name}
          </button>
        ),
      )}
      {dialogs}
      <button className="icon-button" type="button" aria-label={SELECTION.clear} onClick={onClear}>
        <Icon name="cancel" />
      </button>
    </div>
  );
}
