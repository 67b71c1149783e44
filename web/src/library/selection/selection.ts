// Pure: selection in a long list with the mouse and the keyboard.

export interface Selection {
  ids: ReadonlySet<string>;
  /** Start of a range: the last item selected without Shift. */
  anchor: string | null;
  /** End of the last range, which the next range from the same anchor replaces. */
  rangeEnd: string | null;
}

export const EMPTY_SELECTION: Selection = { ids: new Set(), anchor: null, rangeEnd: null };

/** Selects or deselects `id`, which becomes the anchor. */
export function toggled({ ids }: Selection, id: string): Selection {
  const next = new Set(ids);
  if (!next.delete(id)) next.add(id);
  return { ids: next, anchor: id, rangeEnd: id };
}

/** Selects everything from the anchor to `id`, and deselects the last range. */
export function extended(selection: Selection, order: readonly string[], id: string): Selection {
  const { anchor, rangeEnd } = selection;
  const from = anchor === null ? -1 : order.indexOf(anchor);
  const to = order.indexOf(id);
  if (to < 0) return selection;
  if (from < 0) return { ids: new Set(selection.ids).add(id), anchor: id, rangeEnd: id };
  const next = new Set(selection.ids);
  const before = rangeEnd === null ? -1 : order.indexOf(rangeEnd);
  if (before >= 0) for (const each of between(order, from, before)) next.delete(each);
  for (const each of between(order, from, to)) next.add(each);
  return { ids: next, anchor, rangeEnd: id };
}

export function allSelected(order: readonly string[]): Selection {
  return { ids: new Set(order), anchor: order[0] ?? null, rangeEnd: order.at(-1) ?? null };
}

/** Deselects items that are not in `existing`. */
export function restrictedTo(selection: Selection, existing: ReadonlySet<string>): Selection {
  const ids = [...selection.ids].filter((id) => existing.has(id));
  if (ids.length === selection.ids.size) return selection;
  const orNull = (id: string | null) => (id !== null && existing.has(id) ? id : null);
  return { ids: new Set(ids), anchor: orNull(selection.anchor), rangeEnd: orNull(selection.rangeEnd) };
}

/** The index that gets the focus when `key` is pressed in a grid; `null` for other keys. */
export function indexAfterKey(
  key: string,
  at: number,
  count: number,
  columns: number,
  rowsInView: number,
): number | null {
  const page = Math.max(1, rowsInView - 1) * columns;
  const by: Record<string, number> = {
    ArrowLeft: -1,
    ArrowRight: 1,
    ArrowUp: -columns,
    ArrowDown: columns,
    PageUp: -page,
    PageDown: page,
    Home: -at,
    End: count - 1 - at,
  };
  const step = by[key];
  if (step === undefined || count === 0) return null;
  const to = at + step;
  // The arrow keys stop at the first and last row. The other keys go as far as possible.
  if (Math.abs(step) === columns && (to < 0 || to >= count)) return at;
  return Math.max(0, Math.min(count - 1, to));
}

function between(order: readonly string[], a: number, b: number): readonly string[] {
  return order.slice(Math.min(a, b), Math.max(a, b) + 1);
}
