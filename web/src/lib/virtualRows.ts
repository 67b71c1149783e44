// Virtual scrolling for grids whose rows all have the same height.

import { useEffect, useLayoutEffect, useRef, useState } from "react";

export interface Layout {
  columns: number;
  rowHeight: number;
}

export interface Window {
  /** First rendered row, and the one after the last. */
  first: number;
  end: number;
}

/** Pure: the visible rows, with `spare` more on either side. */
export function visibleRows(
  gridTop: number,
  viewHeight: number,
  rows: number,
  rowHeight: number,
  spare: number,
): Window {
  const first = Math.floor(-gridTop / rowHeight) - spare;
  const end = Math.ceil((viewHeight - gridTop) / rowHeight) + spare;
  const clamp = (row: number) => Math.max(0, Math.min(rows, row));
  return { first: clamp(first), end: clamp(end) };
}

/** Pure: columns of at least `minimum` pixels, with 16:9 images and `below` pixels of text under them. */
export function gridLayout(
  width: number,
  minimum: number,
  gap: number,
  below: number,
  rowGap: number,
): Layout {
  const columns = Math.max(1, Math.floor((width + gap) / (minimum + gap)));
  const column = (width - gap * (columns - 1)) / columns;
  return { columns, rowHeight: Math.round((column * 9) / 16) + below + rowGap };
}

/** Width of the grid or list before it can be measured. Must match `--page`, `--edge` and `.library` in the styles. */
export function pageWidth(): number {
  // Unlike `innerWidth`, this excludes the scrollbar.
  const window = document.body.clientWidth;
  const edge = Math.max(16, Math.min(44, innerWidth * 0.032));
  const places = innerWidth >= 1100 ? 208 + 32 : 0;
  return Math.min(window, innerWidth >= 1900 ? 2560 : 1560) - 2 * edge - places;
}

/** How much larger texts are than the styles say: some browsers can enlarge only them. */
export function textScale(): number {
  const probe = document.createElement("i");
  probe.className = "text-probe";
  probe.textContent = "x";
  document.body.append(probe);
  const scale = probe.offsetHeight / 100;
  probe.remove();
  return scale || 1;
}

/** Last layout of each kind, so that the back button can restore the scroll position at once. */
const lastLayouts = new Map<string, Layout>();

/** Measures a grid and tracks which rows are visible. `kind` is the key under which its layout is remembered. */
export function useRows(
  count: number,
  layoutFor: (width: number, textScale: number) => Layout,
  kind: string,
) {
  const grid = useRef<HTMLUListElement>(null);
  const [layout, setLayout] = useState<Layout>(() => lastLayouts.get(kind) ?? layoutFor(pageWidth(), 1));
  // Starts with one row beyond the window, since rendering more would block a phone.
  const [rows, setRows] = useState<Window>(() => ({
    first: 0,
    end: Math.ceil(innerHeight / layout.rowHeight) + 1,
  }));
  const total = Math.ceil(count / layout.columns);

  useLayoutEffect(() => {
    const element = grid.current;
    if (!element) return;
    const measure = () => {
      // Not attached to the document yet.
      if (element.clientWidth === 0) return;
      const next = layoutFor(element.clientWidth, textScale());
      lastLayouts.set(kind, next);
      setLayout((old) => (old.columns === next.columns && old.rowHeight === next.rowHeight ? old : next));
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, [layoutFor, kind]);

  useEffect(() => {
    let frame = 0;
    const update = () => {
      frame = 0;
      const element = grid.current;
      if (!element) return;
      const next = visibleRows(element.getBoundingClientRect().top, innerHeight, total, layout.rowHeight, 2);
      setRows((old) => (old.first === next.first && old.end === next.end ? old : next));
    };
    const schedule = () => {
      frame ||= requestAnimationFrame(update);
    };
    update();
    addEventListener("scroll", schedule, { passive: true });
    addEventListener("resize", schedule);
    return () => {
      cancelAnimationFrame(frame);
      removeEventListener("scroll", schedule);
      removeEventListener("resize", schedule);
    };
  }, [total, layout]);

  return { grid, layout, rows, total };
}
