// Pure: a long list of which some pages are loaded, not always those at its start.

import type { InfiniteData } from "@tanstack/react-query";
import type { Page } from "./types";

/** `null` for the first page, the cursor of a page that follows another one, or the offset of a page somewhere else. */
export type PageParam = string | number | null;

export type Infinite<T> = InfiniteData<Page<T>, PageParam>;

/**
 * The page to load next: at the offset `jump`, or the one that follows the pages from the start.
 *
 * `planned`: while all pages are loaded again, what this one was.
 */
export function nextParam<T>(
  pages: readonly Page<T>[],
  params: readonly PageParam[],
  planned: PageParam | undefined,
  jump: number | null,
): PageParam {
  if (typeof planned === "number") return planned;
  if (jump !== null) return jump;
  return pages.findLast((_, index) => typeof params[index] !== "number")?.next_cursor ?? null;
}

/** What is loaded of a list. */
export interface Placed<T> {
  /** At their places in the list, with gaps where nothing is loaded. */
  items: readonly T[];
  /** Length of the list. */
  total: number;
}

/** Places the items of all loaded pages. `hidden` ones are left out, and those that follow move up. */
export function placed<T extends { id: string }>(
  data: Infinite<T> | undefined,
  hidden: ReadonlySet<string>,
): Placed<T> {
  if (!data) return { items: [], total: 0 };
  const { pages, pageParams } = data;
  const offsetOf = (index: number) => {
    const param = pageParams[index];
    return typeof param === "number" ? param : null;
  };
  const first = pages.filter((_, index) => offsetOf(index) === null).flatMap(({ items }) => items);
  const runs = [{ offset: 0, items: first }];
  for (const [index, { items }] of pages.entries()) {
    const offset = offsetOf(index);
    if (offset !== null) runs.push({ offset, items });
  }
  runs.sort((a, b) => a.offset - b.offset);
  const all: T[] = [];
  // Pages may overlap, and be off by what was added or deleted meanwhile.
  const seen = new Set<string>();
  let left = 0;
  for (const { offset, items } of runs) {
    for (const [index, item] of items.entries()) {
      if (seen.has(item.id)) continue;
      seen.add(item.id);
      if (hidden.has(item.id)) left += 1;
      else all[offset + index - left] = item;
    }
  }
  return { items: all, total: Math.max(all.length, (pages.at(-1)?.total ?? 0) - left) };
}

/** Moves the pages that lie behind `place`, where an item was added or removed. */
export function shifted(params: readonly PageParam[], place: PageParam, by: 1 | -1): PageParam[] {
  const from = typeof place === "number" ? place : 0;
  return params.map((param) => (typeof param === "number" && param > from ? param + by : param));
}

/** The first place from `from` to before `to` where nothing is loaded; `null` if there is none. */
export function firstGap(items: readonly unknown[], from: number, to: number): number | null {
  for (let index = from; index < to; index += 1) if (!(index in items)) return index;
  return null;
}
