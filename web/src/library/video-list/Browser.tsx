// Videos or subclips as a grid or a list. Only the rows near the window are rendered, so that thousands scroll
// smoothly; placeholders stand for videos that are not loaded yet.

import {
  memo,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
  type ComponentType,
  type KeyboardEvent,
  type MouseEvent,
} from "react";
import { firstGap } from "../../api/pagination";
import type { Me, Video } from "../../api/types";
import { useNow } from "../../lib/hooks";
import { restoreScroll } from "../../lib/router";
import { useRows, type Layout } from "../../lib/virtualRows";
import { extended, indexAfterKey, EMPTY_SELECTION, toggled, type Selection } from "../selection/selection";
import { LIBRARY } from "../strings";
import type { Anchor } from "../actions/position";
import { DRAGGED_VIDEOS } from "../sidebar/drag";
import { Icon } from "../../ui/Icon";

/** Videos below the window that are loaded in advance once the list is scrolled. */
const SCROLLED_AHEAD = 100;

/** Part of the window that the top bar and the search row cover. */
const coveredPx = () => 72 + (document.querySelector(".library .filters")?.clientHeight ?? 0);

export interface MenuRequest extends Anchor {
  ids: ReadonlySet<string>;
}

/** A video, or a subclip with its `name`. */
type Listed = Pick<Video, "id" | "filename" | "project"> & { name?: string };

export interface ListingProps<T = Video> {
  /** The search. */
  q: string;
  /** Set if each video shows the name of its project. */
  projects: Me["projects"] | undefined;
  /** With gaps where nothing is loaded. */
  items: readonly T[];
  total: number;
  stale: boolean;
  /** A request is running, or the last one failed. */
  busy: boolean;
  /** Loads what is around a place. */
  onMore: (index: number) => void;
  /** Loads all videos from one place to before another. */
  onRange: (from: number, to: number) => Promise<readonly T[] | null>;
  selection: Selection;
  onSelect: (change: (selection: Selection) => Selection) => void;
  onSelectAll: () => void;
  onDelete: (ids: readonly string[]) => void;
  onMenu: (request: MenuRequest) => void;
}

/** What a tile or a row gets. */
export interface ItemProps<Options, T = Video> {
  video: T;
  /** Its layout's own settings. */
  options: Options;
  index: number;
  q: string;
  project: string | undefined;
  nowMs: number;
  tabIndex: number;
}

interface BrowserProps<Options, T> extends ListingProps<T> {
  kind: "grid" | "rows";
  layoutFor: (width: number, text: number) => Layout;
  Item: ComponentType<ItemProps<Options, T>>;
  Skeleton: ComponentType<{ place: number }>;
  options: Options;
}

export function Browser<Options, T extends Listed>(props: BrowserProps<Options, T>) {
  const { kind, items, total, stale, busy, onMore, onRange, selection, onSelect, onDelete, Skeleton } = props;
  const nowMs = useNow(30_000);
  const {
    grid,
    layout,
    rows,
    total: rowCount,
  } = useRows(total, props.layoutFor, `${kind} ${location.pathname}`);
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
  /** The cell in which a key was last pressed. If a new rating filters it out, its successor gets the focus. */
  const keyed = useRef<Element | null>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the cell exists once these are rendered.
  useLayoutEffect(() => {
    if (keyed.current?.isConnected === false) {
      keyed.current = null;
      isFocusPending.current ||= document.activeElement === document.body;
    }
    const link =
      isFocusPending.current &&
      grid.current?.querySelector<HTMLElement>(`[data-index="${Math.min(active, total - 1)}"] a`);
    if (!link) return;
    isFocusPending.current = false;
    link.focus({ preventScroll: true });
  }, [active, rows, items, grid]);
  const goTo = (index: number) => {
    const box = grid.current?.getBoundingClientRect();
    if (!box) return;
    const top = box.top + Math.floor(index / layout.columns) * layout.rowHeight;
    const bottom = top + layout.rowHeight;
    if (top < coveredPx()) scrollBy(0, top - coveredPx());
    else if (bottom > innerHeight) scrollBy(0, bottom - innerHeight + 8);
    isFocusPending.current = true;
    setActive(index);
  };

  const indexOf = (target: EventTarget) => {
    const cell = (target as HTMLElement).closest<HTMLElement>("[data-index]");
    return cell ? Number(cell.dataset["index"]) : -1;
  };
  // `flatMap` leaves out the gaps.
  const idsOf = (videos: readonly T[]) => videos.flatMap(({ id }) => id);
  const order = () => idsOf(items);
  const select = (id: string, range: boolean) => {
    if (!range) return onSelect((old) => toggled(old, id));
    const places = [selection.anchor, id].map((each) => items.findIndex((video) => video?.id === each));
    const [from, to] = [Math.min(...places), Math.max(...places)];
    if (from < 0 || firstGap(items, from, to) === null) return onSelect((old) => extended(old, order(), id));
    void onRange(from, to).then((all) => all && onSelect((old) => extended(old, idsOf(all), id)));
  };

  // On a selected video, the menu is for the whole selection.
  const openMenu = (event: MouseEvent) => {
    const target = event.target as HTMLElement;
    const id = items[indexOf(target)]?.id;
    if (id === undefined) return;
    event.preventDefault();
    const opener = target.closest<HTMLElement>("a, button, input");
    const { left, bottom } = (opener ?? target).getBoundingClientRect();
    const point = event.button === 2 ? { x: event.clientX, y: event.clientY } : { x: left, y: bottom };
    props.onMenu({ ...point, opener, ids: selection.ids.has(id) ? selection.ids : new Set([id]) });
  };

  // In the capture phase, before the link: while videos are selected, a click selects instead of opening.
  const onClick = (event: MouseEvent) => {
    const index = indexOf(event.target);
    const id = items[index]?.id;
    if (id === undefined) return;
    if ((event.target as HTMLElement).closest("button")) {
      openMenu(event);
    } else if ((event.target as HTMLElement).closest("input")) {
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
    keyed.current = event.target as Element;
    const isControl = (event.target as HTMLElement).closest("input, button") !== null;
    if (event.ctrlKey || event.metaKey) {
      if (event.key.toLowerCase() !== "a") return;
      props.onSelectAll();
    } else if ((event.key === " " && !isControl) || event.key.toLowerCase() === "x") {
      select(id, event.shiftKey);
    } else if (event.key === "Delete" || event.key === "Backspace") {
      onDelete(selecting ? [...selection.ids] : [id]);
      isFocusPending.current = true;
    } else if (event.key === "Escape" && selecting) {
      onSelect(() => EMPTY_SELECTION);
    } else {
      const visibleRows = Math.floor((innerHeight - coveredPx()) / layout.rowHeight);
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
      className={`${kind}${stale ? " grid-stale" : ""}${selecting ? " selecting" : ""}`}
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
      onContextMenu={openMenu}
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
        return video ? (
          <Cell
            key={video.id}
            Item={props.Item}
            options={props.options}
            video={video}
            index={index}
            total={total}
            q={props.q}
            project={props.projects?.find(({ id }) => id === video.project)?.name}
            tabIndex={index === tabStop ? 0 : -1}
            selected={selection.ids.has(video.id)}
            nowMs={nowMs}
          />
        ) : (
          <li key={index} className="cell">
            <Skeleton place={index + 1} />
          </li>
        );
      })}
    </ul>
  );
}

interface CellProps<Options, T> extends ItemProps<Options, T> {
  Item: ComponentType<ItemProps<Options, T>>;
  total: number;
  selected: boolean;
}

function PlainCell<Options, T extends Listed>({ Item, total, selected, ...item }: CellProps<Options, T>) {
  const { video, index, tabIndex } = item;
  return (
    <li
      className={selected ? "cell cell-selected" : "cell"}
      data-index={index}
      aria-setsize={total}
      aria-posinset={index + 1}
    >
      <Item {...item} />
      <label className="pick">
        <input
          className="checkbox"
          type="checkbox"
          checked={selected}
          tabIndex={tabIndex}
          aria-label={LIBRARY.select(video.name ?? video.filename)}
          // `onClick` decides: with Shift, the checkbox may keep its state.
          onChange={(event) => {
            event.currentTarget.checked = selected;
          }}
        />
      </label>
      <button
        className="icon-button cell-menu"
        type="button"
        tabIndex={tabIndex}
        aria-haspopup="menu"
        aria-label={LIBRARY.actions(video.name ?? video.filename)}
      >
        <Icon name="dots" />
      </button>
    </li>
  );
}

const Cell = memo(PlainCell) as typeof PlainCell;
