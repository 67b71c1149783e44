// The list of items. Only the visible rows are rendered, and the page's shortcuts are its keyboard interface.

import { useLayoutEffect, useRef, useState, type PointerEvent } from "react";
import type { StringoutItem } from "../../../api/types";
import { frameRate } from "../../../lib/format";
import { TABS } from "../../../playback/video-page/strings";
import { Icon } from "../../../ui/Icon";
import { STRINGOUTS as S } from "../strings";
import { clamp, durationLabel } from "../timeline";
import { quoteOf } from "../transcript/useWords";
import type { Workspace } from "../useWorkspace";
import { startDrag } from "./drag";
import { Thumbnail } from "./Thumbnail";

const ROW_PX = 58;
const OVERSCAN_ROWS = 4;
/** A drag this close to the top or bottom scrolls the list. */
const SCROLL_ZONE_PX = 32;

export function ItemList({ workspace }: { workspace: Workspace }) {
  const { stringout, index, selection, can } = workspace;
  const { items } = stringout;
  const list = useRef<HTMLDivElement>(null);
  // The items can change during a drag.
  const latest = useRef(workspace);
  latest.current = workspace;
  const [topRow, setTopRow] = useState(0);
  const [dragged, setDragged] = useState<number | null>(null);
  const [slot, setSlot] = useState(0);
  const [dragTop, setDragTop] = useState(0);

  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new current item scrolls, and not during a drag.
  useLayoutEffect(() => {
    const element = list.current;
    if (!element || dragged !== null) return;
    element.scrollTop = clamp(element.scrollTop, (index + 1) * ROW_PX - element.clientHeight, index * ROW_PX);
  }, [index]);

  const onPointerDown = (event: PointerEvent, row: number, id: number) => {
    const element = list.current;
    if (!element || event.button !== 0) return;
    const offsetAt = (y: number) => y - element.getBoundingClientRect().top + element.scrollTop;
    const slotAt = (y: number) =>
      clamp(Math.round(offsetAt(y) / ROW_PX), 0, latest.current.stringout.items.length);
    const grabbed = offsetAt(event.clientY) - row * ROW_PX;
    // Outside the grip, a finger scrolls the list.
    const canMove =
      can.edit && (event.pointerType !== "touch" || (event.target as Element).closest(".stringout-grip"));
    const select = () => latest.current.select(row, event.shiftKey);
    startDrag(event, {
      onMove: ({ clientY }) => {
        if (!canMove) return;
        const { top, bottom } = element.getBoundingClientRect();
        element.scrollTop += (clientY - clamp(clientY, top + SCROLL_ZONE_PX, bottom - SCROLL_ZONE_PX)) / 3;
        setDragged(id);
        setSlot(slotAt(clientY));
        setDragTop(clamp(offsetAt(clientY) - grabbed, 0, (items.length - 1) * ROW_PX));
      },
      onDrop: ({ clientY }) => (canMove ? latest.current.moveTo(id, slotAt(clientY)) : select()),
      onClick: select,
      onEnd: () => setDragged(null),
    });
  };

  const lastRow = topRow + Math.max(innerHeight, screen.height) / ROW_PX;
  const rows = [...items.entries()].filter(
    ([row, { id }]) => (row >= topRow - OVERSCAN_ROWS && row <= lastRow) || row === index || id === dragged,
  );
  return (
    <div
      ref={list}
      className="panel-scroll stringout-items"
      role="listbox"
      aria-label={S.items}
      aria-multiselectable="true"
      aria-activedescendant={`item-${items[index]?.id}`}
      tabIndex={0}
      onScroll={({ currentTarget }) => setTopRow(Math.floor(currentTarget.scrollTop / ROW_PX))}
    >
      <div style={{ height: items.length * ROW_PX }}>
        {rows.map(([row, item]) => (
          // biome-ignore lint/a11y/useFocusableInteractive: the list has the focus, with `aria-activedescendant`.
          <div
            key={item.id}
            id={`item-${item.id}`}
            className="stringout-item"
            role="option"
            aria-selected={row >= selection.first && row <= selection.last}
            aria-posinset={row + 1}
            aria-setsize={items.length}
            data-dragged={item.id === dragged}
            style={{ height: ROW_PX, top: item.id === dragged ? dragTop : row * ROW_PX }}
            onPointerDown={(event) => onPointerDown(event, row, item.id)}
          >
            <span className="stringout-number numeric">{row + 1}</span>
            <Summary item={item} workspace={workspace} />
            {can.edit && (
              <span className="stringout-grip">
                <Icon name="more" />
              </span>
            )}
          </div>
        ))}
        {dragged !== null && (
          <div className="stringout-drop" style={{ top: Math.max(0, slot * ROW_PX - 2) }} />
        )}
      </div>
    </div>
  );
}

function Summary({ item, workspace }: { item: StringoutItem; workspace: Workspace }) {
  const { source } = item;
  const title = workspace.titleOf(item);
  const quote = quoteOf(workspace.words.data?.get(item.id));
  // The second line has the words of a named item, or else the video that they come from.
  const detail = source && quote && (quote === title ? source.filename : quote);
  const rate = source && !source.is_audio && !source.hold_frames && frameRate(source.frame_rate);
  return (
    <>
      {source ? (
        <Thumbnail source={source} />
      ) : (
        <span className="stringout-thumbnail" data-gap="true">
          <Icon name="eyeOff" />
        </span>
      )}
      <span className="stringout-summary">
        <span
          className={source ? "stringout-name" : "stringout-name warn"}
          title={[...new Set([source?.name, source?.filename, quote])].filter(Boolean).join("\n")}
          dir="auto"
        >
          {title}
        </span>
        <span className="stringout-facts numeric">
          <span>{durationLabel(workspace.stringout, item.duration_frames)}</span>
          {rate && rate !== frameRate(workspace.stringout.frame_rate) && <span>{S.fps(rate)}</span>}
          {source && source.versions > 1 && (
            <span>
              v{source.version}
              {source.version < source.versions && `/${source.versions}`}
            </span>
          )}
          {source && source.comments > 0 && (
            <span>
              <Icon name="comment" />
              <span className="sr-only">{TABS.comments}</span>
              {source.comments}
            </span>
          )}
          {detail && (
            <bdi className="stringout-detail" title={detail}>
              {detail}
            </bdi>
          )}
        </span>
      </span>
    </>
  );
}
