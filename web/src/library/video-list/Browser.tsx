// The videos as a grid or a list. Only the rows near the window are rendered, so that thousands of videos scroll
// smoothly; placeholders stand for videos that are not loaded yet.

import {
  memo,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
  type KeyboardEvent,
  type MouseEvent,
} from "react";
import { firstGap } from "../../api/pagination";
import type { Video } from "../../api/types";
import { CardSkeleton, VideoCard } from "./VideoCard";
import { useNow } from "../../lib/hooks";
import { restoreScroll } from "../../lib/router";
import { gridLayout, useRows } from "../../lib/virtualRows";
import {
  allSelected,
  extended,
  indexAfterKey,
  EMPTY_SELECTION,
  toggled,
  type Selection,
} from "../selection/selection";
import { LIBRARY } from "../strings";
import type { Column } from "./columns";
import { DRAGGED_VIDEOS } from "../sidebar/drag";
import { RowSkeleton, VideoRow } from "./VideoRow";

/** Videos below the window that are loaded in advance once the list is scrolled. */
const SCROLLED_AHEAD = 100;

/** Part of the window that the top bar covers. */
const TOPBAR_PX = 72;

const gridFor = (width: number, text: number) =>
  width < 480
    ? gridLayout(width, 240, 16, 68 * text, 20)
    : gridLayout(width, width > 1900 ? 320 : 250, 24, 68 * text, 28);
const listFor = (width: number, text: number) => ({ columns: 1, rowHeight: (width < 480 ? 68 : 60) * text });

interface BrowserProps {
  layout: "grid" | "list";
  /** Of the list. */
  columns: readonly Column[];
  /** With gaps where nothing is loaded. */
  items: readonly Video[];
  total: number;
  stale: boolean;
  /** A request is running, or the last one failed. */
  busy: boolean;
  /** Loads what is around a place. */
  onMore: (index: number) => void;
  /** Loads all videos from one place to before another. */
  onRange: (from: number, to: number) => Promise<readonly Video[] | null>;
  selection: Selection;
  onSelect: (change: (selection: Selection) => Selection) => void;
  onDelete: (ids: readonly string[]) => void;
}

export function Browser(props: BrowserProps) {
  const { layout: kind, items, total, stale, busy, onMore, onRange, selection, onSelect, onDelete } = props;
  const nowMs = useNow(30_000);
  const { grid, layout, rows, total: rowCount } = useRows(total, kind === "grid" ? gridFor : listFor, kind);
  const [active, setActive] = useState(0);
  const first = rows.first * layout.columns;
  const end = Math.min(total, rows.end * layout.columns);
  const selecting = selection.ids.size > 0;

  // Loads pages until all visible rows have data, and those that come next.
  const more = useRef(onMore);
  useLayoutEffect(() => {
    more.current = onMore;
  });
  const ahead = first > 0 ? SCROLLED_AHEAD : layout.columns * 3;
  // After a jump, what is in the middle of the window comes first.
  const middle = Math.min(total - 1, (first + end) >> 1);
  const gap = busy
    ? null
    : (firstGap(items, middle, middle + 1) ?? firstGap(items, first, Math.min(total, end + ahead)));
  useEffect(() => {
    if (gap !== null) more.current(gap);
  }, [gap]);

  useLayoutEffect(restoreScroll, []);

  // A cell outside the window is rendered after scrolling, and can only get the focus then.
  const isFocusPending = useRef(false);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the cell exists once these are rendered.
  useLayoutEffect(() => {
    const link =
      isFocusPending.current && grid.current?.querySelector<HTMLElement>(`[data-index="${active}"] a`);
    if (!link) return;
    isFocusPending.current = false;
    link.focus({ preventScroll: true });
  }, [active, rows, items, grid]);
  const goTo = (index: number) => {
    const box = grid.current?.getBoundingClientRect();
    if (!box) return;
    const top = box.top + Math.floor(index / layout.columns) * layout.rowHeight;
    const bottom = top + layout.rowHeight;
    if (top < TOPBAR_PX) scrollBy(0, top - TOPBAR_PX);
    else if (bottom > innerHeight) scrollBy(0, bottom - innerHeight + 8);
    isFocusPending.current = true;
    setActive(index);
  };

  const indexOf = (target: EventTarget) => {
    const cell = (target as HTMLElement).closest<HTMLElement>("[data-index]");
    return cell ? Number(cell.dataset["index"]) : -1;
  };
  // `flatMap` leaves out the gaps.
  const idsOf = (videos: readonly Video[]) => videos.flatMap(({ id }) => id);
  const order = () => idsOf(items);
  const select = (id: string, range: boolean) => {
    if (!range) return onSelect((old) => toggled(old, id));
    const places = [selection.anchor, id].map((each) => items.findIndex((video) => video?.id === each));
    const [from, to] = [Math.min(...places), Math.max(...places)];
    if (from < 0 || firstGap(items, from, to) === null) return onSelect((old) => extended(old, order(), id));
    void onRange(from, to).then((all) => all && onSelect((old) => extended(old, idsOf(all), id)));
  };

  // In the capture phase, before the link: while videos are selected, a click selects instead of opening.
  const onClick = (event: MouseEvent) => {
    const index = indexOf(event.target);
    const id = items[index]?.id;
    if (id === undefined) return;
    if ((event.target as HTMLElement).closest("input")) {
      setActive(index);
      select(id, event.shiftKey);
    } else if (
      (event.target as HTMLElement).closest("a") &&
      event.detail > 0 &&
      (selecting || event.shiftKey) &&
      !event.ctrlKey &&
      !event.metaKey
    ) {
      event.preventDefault();
      setActive(index);
      select(id, event.shiftKey);
    }
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const index = indexOf(event.target);
    const id = items[index]?.id;
    if (id === undefined || event.altKey) return;
    const isCheckbox = (event.target as HTMLElement).closest("input") !== null;
    if (event.ctrlKey || event.metaKey) {
      if (event.key.toLowerCase() !== "a") return;
      onSelect(() => allSelected(order()));
    } else if ((event.key === " " && !isCheckbox) || event.key.toLowerCase() === "x") {
      select(id, event.shiftKey);
    } else if (event.key === "Delete" || event.key === "Backspace") {
      onDelete(selecting ? [...selection.ids] : [id]);
      isFocusPending.current = true;
    } else if (event.key === "Escape" && selecting) {
      onSelect(() => EMPTY_SELECTION);
    } else {
      const visibleRows = Math.floor((innerHeight - TOPBAR_PX) / layout.rowHeight);
      const to = indexAfterKey(event.key, index, total, layout.columns, visibleRows);
      if (to === null) return;
      const target = items[to]?.id;
      if (event.shiftKey && target !== undefined) {
        onSelect((old) => extended(old.anchor === null ? toggled(old, id) : old, order(), target));
      }
      goTo(to);
    }
    event.preventDefault();
  };

  // Tab stops at one cell only: the last focused one, or the first that is rendered.
  const tabStop = active >= first && active < end ? Math.min(active, total - 1) : first;
  return (
    <ul
      ref={grid}
      className={`${kind === "grid" ? "grid" : "rows"}${stale ? " grid-stale" : ""}${selecting ? " selecting" : ""}`}
      style={{
        gridTemplateColumns: `repeat(${layout.columns}, minmax(0, 1fr))`,
        gridAutoRows: `${layout.rowHeight}px`,
        height: rowCount * layout.rowHeight,
        paddingTop: rows.first * layout.rowHeight,
        ...({
          "--across": layout.columns,
          "--row": `${layout.rowHeight}px`,
          "--above": `${rows.first * layout.rowHeight}px`,
          "--drawn": `${rows.end * layout.rowHeight}px`,
        } as object),
      }}
      onClickCapture={onClick}
      onDragStart={(event) => {
        const id = items[indexOf(event.target)]?.id;
        if (id === undefined) return;
        const ids = selection.ids.has(id) ? [...selection.ids] : [id];
        event.dataTransfer.setData(DRAGGED_VIDEOS, ids.join(","));
      }}
      onKeyDown={onKeyDown}
      onFocus={(event) => {
        const index = indexOf(event.target);
        if (index >= 0 && index !== active) setActive(index);
      }}
    >
      {Array.from({ length: Math.max(0, end - first) }, (_, offset) => {
        const index = first + offset;
        const video = items[index];
        return (
          <Cell
            key={video?.id ?? index}
            kind={kind}
            columns={props.columns}
            video={video}
            index={index}
            total={total}
            isTabStop={index === tabStop}
            selected={video !== undefined && selection.ids.has(video.id)}
            nowMs={nowMs}
          />
        );
      })}
    </ul>
  );
}

interface CellProps {
  kind: "grid" | "list";
  columns: readonly Column[];
  video: Video | undefined;
  index: number;
  total: number;
  isTabStop: boolean;
  selected: boolean;
  nowMs: number;
}

const Cell = memo(function Cell(props: CellProps) {
  const { kind, columns, video, index, total, isTabStop, selected, nowMs } = props;
  if (!video) {
    const Skeleton = kind === "grid" ? CardSkeleton : RowSkeleton;
    return (
      <li className="cell">
        <Skeleton place={index + 1} />
      </li>
    );
  }
  const tabIndex = isTabStop ? 0 : -1;
  return (
    <li
      className={selected ? "cell cell-selected" : "cell"}
      data-index={index}
      aria-setsize={total}
      aria-posinset={index + 1}
    >
      {kind === "grid" ? (
        <VideoCard video={video} nowMs={nowMs} eager={index < 2} tabIndex={tabIndex} />
      ) : (
        <VideoRow video={video} columns={columns} nowMs={nowMs} tabIndex={tabIndex} />
      )}
      <label className="pick">
        <input
          type="checkbox"
          checked={selected}
          tabIndex={tabIndex}
          aria-label={LIBRARY.select(video.filename)}
          // `onClick` decides: with Shift, the checkbox may keep its state.
          onChange={(event) => {
            event.currentTarget.checked = selected;
          }}
        />
      </label>
    </li>
  );
});
