// Pure: edits of a string-out's items, their optimistic results and their inverses.

import type { NewStringoutItem, StringoutItem, StringoutSource } from "../../api/types";
import { conformedFrames, type Timeline } from "./timeline";

export const DEFAULT_AUDIO = "default";

const EDITABLE = ["name", "in_frame", "out_frame", "hold_frames", "follow_newest", "audio_track"] as const;

export type ItemChange = Partial<Pick<StringoutSource, (typeof EDITABLE)[number]>>;

/** `ids` are adjacent items. `before` is `null` for the end. */
export type Edit = { ids: number[] } & (
  | { kind: "change"; change: ItemChange }
  | { kind: "move"; before: number | null }
  | { kind: "remove" }
  /** Adds removed items again. They get new IDs. */
  | { kind: "restore"; items: NewStringoutItem[]; before: number | null }
  /** Replaces an item that follows the newest version with the version that it had before. It gets a new ID. */
  | { kind: "pin"; items: NewStringoutItem[] }
);

/** The expected result of an edit. It is idempotent, because a refetch may already contain the edit. */
export function applyEdit<T extends Timeline>(timeline: T, edit: Edit): T {
  let end = 0;
  const items = editedItems(timeline.items, edit).map((item) => {
    const duration_frames = item.source
      ? conformedFrames(item.source, timeline.frame_rate)
      : item.duration_frames;
    end += duration_frames;
    return { ...item, start_frame: end - duration_frames, duration_frames };
  });
  return { ...timeline, items, duration_frames: end };
}

function editedItems(items: StringoutItem[], edit: Edit): StringoutItem[] {
  const ids = new Set(edit.ids);
  const others = items.filter(({ id }) => !ids.has(id));
  switch (edit.kind) {
    case "change":
      return items.map((item) =>
        ids.has(item.id) && item.source ? { ...item, source: { ...item.source, ...edit.change } } : item,
      );
    case "move": {
      const at = edit.before === null ? others.length : others.findIndex(({ id }) => id === edit.before);
      return at < 0 ? items : others.toSpliced(at, 0, ...items.filter(({ id }) => ids.has(id)));
    }
    case "remove":
      return others;
    case "restore":
    case "pin":
      return items;
  }
}

/** The edit that undoes `edit`. Removed gaps can't be restored, because they don't name their video. */
export function inverseOf({ items }: Timeline, edit: Edit): Edit | null {
  if (edit.kind === "restore") return { kind: "remove", ids: edit.ids };
  if (edit.kind === "pin") return { kind: "change", ids: edit.ids, change: { follow_newest: true } };
  const edited = items.filter(({ id }) => edit.ids.includes(id));
  const before = items[items.findIndex(({ id }) => id === edit.ids.at(-1)) + 1]?.id ?? null;
  if (edit.kind === "move") return { ...edit, before };
  const sources = edited.flatMap(({ source }) => source ?? []);
  const [source] = sources;
  if (!source) return null;
  if (edit.kind === "change") {
    if (edit.change.follow_newest) return { kind: "pin", ids: edit.ids, items: [newItemOf(source)] };
    const keys = Object.keys(edit.change) as (keyof ItemChange)[];
    return { ...edit, change: Object.fromEntries(keys.map((key) => [key, source[key]])) };
  }
  const ids = edited.filter((item) => item.source).map(({ id }) => id);
  return { kind: "restore", ids, items: sources.map(newItemOf), before };
}

function newItemOf(source: StringoutSource): NewStringoutItem {
  const { in_frame, out_frame, hold_frames, name, follow_newest, audio_track } = source;
  // Without a range or a name, an item takes those of its video, also after a new version.
  const isWhole = in_frame === 0 && out_frame === source.video_frames;
  return {
    video: source.video_id,
    follow_newest,
    ...(!isWhole && { in_frame, out_frame }),
    ...(hold_frames ? { hold_frames } : {}),
    ...(audio_track !== DEFAULT_AUDIO && { audio_track }),
    ...(name !== source.filename && { name }),
  };
}

/** Adapts an edit to the items that are left of `order`. Returns `null` if its own items are gone. */
export function rebased(edit: Edit, order: readonly number[], { items }: Timeline): Edit | null {
  const existing = new Set(items.map(({ id }) => id));
  const ids = edit.kind === "restore" ? edit.ids : edit.ids.filter((id) => existing.has(id));
  if (ids.length === 0) return null;
  if (!("before" in edit) || edit.before === null) return { ...edit, ids };
  return {
    ...edit,
    ids,
    before: order.slice(order.indexOf(edit.before)).find((id) => existing.has(id)) ?? null,
  };
}

/** The state that an edit has left, which its inverse must still find. */
export interface Result {
  /** The IDs of all items. */
  order: number[];
  /** The sources of the edited items, in the order of the inverse's `ids`. */
  sources: (StringoutSource | null | undefined)[];
}

/** Whether `edit` would overwrite a change that has been made since `result`. */
export function overwrites(edit: Edit, result: Result, { items }: Timeline): boolean {
  if (edit.kind === "restore") return false;
  const current = new Map(items.map(({ id, source }) => [id, source]));
  if (edit.kind === "move") {
    const earlier = new Set(result.order);
    const then = placesOf(
      edit.ids,
      result.order.filter((id) => current.has(id)),
    );
    const now = placesOf(
      edit.ids,
      [...current.keys()].filter((id) => earlier.has(id)),
    );
    // Moving another item replaces at most one neighbour.
    return then.some(({ id, left, right }, at) => {
      const place = now[at];
      return place?.id !== id || (place.left !== left && place.right !== right);
    });
  }
  const keys = edit.kind === "change" ? EDITABLE.filter((key) => key in edit.change) : EDITABLE;
  return edit.ids.some((id, index) => {
    const [then, now] = [result.sources[index], current.get(id)];
    return then && now && keys.some((key) => then[key] !== now[key]);
  });
}

/** The items `ids` as they appear in `order`, each with its nearest neighbours outside `ids`. */
function placesOf(ids: number[], order: number[]) {
  const own = new Set(ids);
  const others = order.filter((id) => !own.has(id));
  const positions = order.flatMap((id, at) => (own.has(id) ? [{ id, at }] : []));
  return positions.map(({ id, at }, passed) => ({
    id,
    left: others[at - passed - 1],
    right: others[at - passed],
  }));
}

/** Replaces the IDs of items that have been restored. */
export function withNewIds(edit: Edit, newIds: ReadonlyMap<number, number>): Edit {
  const renamed = (id: number) => newIds.get(id) ?? id;
  const ids = edit.ids.map(renamed);
  return "before" in edit && edit.before !== null
    ? { ...edit, ids, before: renamed(edit.before) }
    : { ...edit, ids };
}

/**
 * An item's first or last source frame, and the frames that it can be trimmed or extended to. For a still, these are
 * timeline frames from its start.
 */
export function trimLimits(
  source: StringoutSource,
  edge: "in" | "out",
): Record<"frame" | "min" | "max", number> {
  const last = (source.hold_frames ?? source.out_frame) - 1;
  const [min, max] = source.hold_frames ? [-Infinity, Infinity] : [0, source.video_frames - 1];
  return edge === "in"
    ? { frame: source.in_frame, min, max: last }
    : { frame: last, min: source.in_frame, max };
}

/** Makes `frame` the item's first or last frame. It counts as in `trimLimits`. */
export function trimChange({ hold_frames }: StringoutSource, edge: "in" | "out", frame: number): ItemChange {
  if (hold_frames) return { hold_frames: edge === "in" ? hold_frames - frame : frame + 1 };
  return edge === "in" ? { in_frame: frame } : { out_frame: frame + 1 };
}
