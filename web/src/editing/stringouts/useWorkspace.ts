// The state that the parts of the string-out page share, and the actions on the selected items.

import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { usePermissions } from "../../access/permissions";
import type { Stringout, StringoutItem } from "../../api/types";
import { navigate } from "../../lib/router";
import { videoQuery } from "../../library/useVideo";
import { timecodeAt } from "../../playback/timecode";
import { placeUrl } from "../../playback/video-page/deepLink";
import { useDrawing } from "../../review/drawings/useDrawing";
import { SUBCLIPS } from "../subclips/strings";
import { trimChange, trimLimits, type ItemChange } from "./edits";
import { saveFrame, useEngine, useEngineValue } from "./player/useEngine";
import { STRINGOUTS as S } from "./strings";
import { quoteOf, useWords } from "./transcript/useWords";
import { useComments } from "./useComments";
import { firstNumberOf } from "../../playback/sequence/numbers";
import { useEdits } from "./undo/useEdits";

export type Workspace = ReturnType<typeof useWorkspace>;
export type DialogName = "share" | "export" | "format" | "download" | "saveAsVideo" | "trash";
export type Edge = "in" | "out";

/** The item under the playhead is always selected. Shift extends the selection to an anchor. */
export function useWorkspace(saved: Stringout) {
  const { stringout, edit, undo, redo, isSaving } = useEdits(saved);
  const { items } = stringout;
  const allowed = usePermissions([stringout.project]);
  const can = { ...allowed, edit: stringout.is_shared ? allowed.share : allowed.edit };
  const client = useQueryClient();
  // No event reports a change to a project's settings.
  useEffect(() => {
    if (stringout.is_shared) void client.invalidateQueries({ queryKey: ["projects"] });
  }, [client, stringout.is_shared]);
  const [linkedComment] = useState(() => new URLSearchParams(location.search).get("comment"));
  const engine = useEngine(stringout);
  const currentId = useEngineValue(engine, ({ item }) => item?.id);
  const index = Math.max(
    0,
    items.findIndex(({ id }) => id === currentId),
  );
  const item = items[index];
  const source = item?.source ?? null;
  const video = useQuery({ ...videoQuery(source?.video_id ?? ""), enabled: source !== null }).data;

  const [range, setRange] = useState<{ anchor: number; current: number } | null>(null);
  const anchor = range && range.current === currentId ? items.findIndex(({ id }) => id === range.anchor) : -1;
  const [first, last] = anchor < 0 ? [index, index] : [Math.min(anchor, index), Math.max(anchor, index)];
  const idsOf = (from: number, to: number) => items.slice(from, to + 1).map(({ id }) => id);
  const nameOf = (from: number, to: number) =>
    from === to ? (items[from]?.source?.name ?? S.gapCount(1)) : S.itemCount(to - from + 1);

  const [tab, setTab] = useState<"items" | "transcript" | "comments">(() =>
    linkedComment ? "comments" : "items",
  );
  const [dialog, setDialog] = useState<DialogName | null>(null);
  /** The field that has been asked to take the focus. */
  const [field, setField] = useState<"name" | "comment" | null>(null);
  const [shownComment, setShownComment] = useState(linkedComment);
  const [announcement, announce] = useState("");
  const drawing = useDrawing(0);
  const player = useRef<HTMLDivElement>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: these belong to the item that the playhead has left.
  useLayoutEffect(() => {
    drawing.clear();
    setField(null);
    setRange((old) => (old?.current === currentId ? old : null));
  }, [currentId]);

  /** The trimmed edge to show once the engine has the new timeline. */
  const trimmed = useRef<Edge | null>(null);
  useLayoutEffect(() => {
    if (trimmed.current && item)
      engine.show(item.start_frame + (trimmed.current === "in" ? 0 : item.duration_frames - 1));
    trimmed.current = null;
  });

  const change = (fields: ItemChange) => {
    if (can.edit && item?.source) edit({ kind: "change", ids: [item.id], change: fields });
  };
  /** Moves an item, or the selection that contains it, in front of the item at `slot`. */
  const moveTo = (id: number | undefined, slot: number) => {
    const dragged = items.findIndex((each) => each.id === id);
    const [from, to] = dragged >= first && dragged <= last ? [first, last] : [dragged, dragged];
    if (!can.edit || dragged < 0 || slot < 0 || slot > items.length || (slot >= from && slot <= to + 1))
      return;
    edit({ kind: "move", ids: idsOf(from, to), before: items[slot]?.id ?? null });
    announce(SUBCLIPS.moved(nameOf(from, to), slot < from ? slot + 1 : slot - (to - from), items.length));
  };
  const { comments, cutComments } = useComments(stringout);
  const words = useWords(stringout);
  const firstNumber = firstNumberOf(video);

  return {
    stringout,
    can,
    isLocked: allowed.edit && !can.edit,
    engine,
    player,
    undo,
    redo,
    isSaving,
    index,
    item,
    source,
    /** The source video of the current item, once it is loaded. */
    video,
    selection: { first, last },
    comments,
    cutComments,
    words,
    /** An item's own name, or else its words, or else its video's name. */
    titleOf({ id, source }: StringoutItem): string {
      if (!source) return S.gap;
      return (source.name === source.filename && quoteOf(words.data?.get(id))) || source.name;
    },
    shownComment,
    setShownComment,
    drawing,
    tab,
    setTab,
    dialog,
    field,
    setField,
    announcement,
    change,
    moveTo,
    setDialog(name: DialogName | null) {
      if (name) engine.play(0);
      setDialog(name);
    },
    focusPlayer: () => player.current?.focus({ preventScroll: true }),
    label: (frame: number) => timecodeAt(frame, stringout.frame_rate, stringout.start_timecode),
    /** The source timecode of a frame of the current video, or its number if it has one. */
    sourceLabel(frame: number): string {
      if (!source || !video) return "";
      return firstNumber === undefined
        ? timecodeAt(frame, source.frame_rate, video.start_timecode)
        : String(firstNumber + frame);
    },
    select(to: number, extend = false) {
      const [from, target] = [items[anchor] ?? item, items[to]];
      if (!from || !target) return;
      setRange(extend ? { anchor: from.id, current: target.id } : null);
      engine.seek(target.start_frame);
    },
    move: (by: 1 | -1) => moveTo(currentId, by < 0 ? first - 1 : last + 2),
    /** Makes a frame the item's first or last. It counts as in `trimLimits`. */
    trim(edge: Edge, frame: number) {
      if (!can.edit || !source || frame === trimLimits(source, edge).frame) return;
      trimmed.current = edge;
      change(trimChange(source, edge, frame));
    },
    remove() {
      if (!can.edit || !item) return;
      const text = [S.removed(nameOf(first, last))];
      if (items.slice(first, last + 1).some((each) => each.source?.comments)) text.push(S.commentsKept);
      edit({ kind: "remove", ids: idsOf(first, last) }, text.join(" "));
    },
    openSource() {
      if (!source) return;
      saveFrame(engine);
      navigate(placeUrl(source.video_id, { kind: "frame", frame: engine.sourceFrame }, firstNumber));
    },
  };
}
