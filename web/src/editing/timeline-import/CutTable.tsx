// The lines of a cut list. Only those near the window are rendered, so that ten thousand scroll smoothly.

import { useCallback, useLayoutEffect, useRef, useState, type KeyboardEvent } from "react";
import { useWindowVirtualizer } from "@tanstack/react-virtual";
import { restoreScroll } from "../../lib/router";
import { indexAfterKey } from "../../library/selection/selection";
import { isOpen, withCandidate, withIncluded } from "./choices";
import { CutRow } from "./CutRow";
import { changeList, type OpenList } from "./lists";

/** Parts of the window that the top bar and the bar with the actions cover. */
const TOP_PX = 72;
const BOTTOM_PX = 96;
/** Of a line with one video; each further candidate adds about as much. */
const ROW_PX = 75;
const OPEN_ROW_PX = 150;

interface CutTableProps {
  list: OpenList;
  /** Indexes of the lines that are shown. */
  shown: readonly number[];
}

export function CutTable({ list, shown }: CutTableProps) {
  const { key, read, choices, made } = list;
  const lines = read?.lines ?? [];
  const body = useRef<HTMLUListElement>(null);
  const [top, setTop] = useState(0);
  /** Place among the shown lines to which Tab comes. */
  const [active, setActive] = useState(0);
  useLayoutEffect(() => {
    const measure = () => setTop((body.current?.getBoundingClientRect().top ?? 0) + scrollY);
    measure();
    addEventListener("resize", measure);
    return () => removeEventListener("resize", measure);
  }, []);
  const rows = useWindowVirtualizer({
    count: shown.length,
    estimateSize: (at) => {
      const line = lines[shown[at] ?? -1];
      return line && line.candidates.length > 1 ? OPEN_ROW_PX : ROW_PX;
    },
    overscan: 8,
    scrollMargin: top,
    scrollPaddingStart: TOP_PX,
    scrollPaddingEnd: BOTTOM_PX,
    getItemKey: (at) => shown[at] ?? at,
  });
  const items = rows.getVirtualItems();
  useLayoutEffect(restoreScroll, []);

  const onInclude = useCallback(
    (index: number, isIncluded: boolean) =>
      changeList(key, (old) => ({ choices: withIncluded(old.choices, index, isIncluded) })),
    [key],
  );
  const onCandidate = useCallback(
    (index: number, candidate: number) =>
      changeList(key, (old) => ({ choices: withCandidate(old.choices, index, candidate) })),
    [key],
  );

  // A row outside the window is rendered after scrolling, and can only get the focus then.
  const pending = useRef<number | null>(null);
  useLayoutEffect(() => {
    const row = pending.current !== null && body.current?.querySelector(`[data-index="${pending.current}"]`);
    if (!row) return;
    pending.current = null;
    row.querySelector<HTMLElement>("input")?.focus({ preventScroll: true });
  });
  const placeOf = (target: EventTarget) =>
    Number((target as HTMLElement).closest<HTMLElement>("[data-index]")?.dataset["index"] ?? -1);
  const onKeyDown = (event: KeyboardEvent) => {
    // The arrow keys of a radio button choose among the candidates.
    if ((event.target as HTMLElement).closest("input[type=radio]") || event.altKey || event.ctrlKey) return;
    const inView = Math.floor((innerHeight - TOP_PX - BOTTOM_PX) / ROW_PX);
    const from = pending.current ?? placeOf(event.target);
    const to = indexAfterKey(event.key, from, shown.length, 1, inView);
    if (to === null || event.key === "ArrowLeft" || event.key === "ArrowRight") return;
    event.preventDefault();
    pending.current = to;
    setActive(to);
    rows.scrollToIndex(to);
  };

  const first = items[0]?.index ?? 0;
  const isActiveRendered = items.some(({ index }) => index === active);
  return (
    <ul
      className="cuts"
      ref={body}
      style={{ height: rows.getTotalSize() }}
      onKeyDown={onKeyDown}
      onFocus={(event) => {
        const at = placeOf(event.target);
        if (at >= 0) setActive(at);
      }}
    >
      {items.map(({ index: at, key: rowKey, start }) => {
        const index = shown[at] ?? -1;
        const line = lines[index];
        return (
          line && (
            <li
              key={rowKey}
              ref={rows.measureElement}
              className="cut"
              data-index={at}
              data-open={isOpen(line, choices.get(index))}
              aria-setsize={shown.length}
              aria-posinset={at + 1}
              style={{ transform: `translateY(${start - top}px)` }}
            >
              <CutRow
                line={line}
                index={index}
                choice={choices.get(index)}
                made={made.get(index)}
                tabIndex={at === (isActiveRendered ? active : first) ? 0 : -1}
                onInclude={onInclude}
                onCandidate={onCandidate}
              />
            </li>
          )
        );
      })}
    </ul>
  );
}
