// Shows edits at once, sends them in order, and keeps a history for undo and redo.

import { useLayoutEffect, useMemo, useRef, useState } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { Stringout } from "../../api/types";
import { SHELL } from "../../app/strings";
import { notify, notifyUntil, runLatestAction } from "../../ui/notify";
import { cacheStringout, sendEdit } from "./api";
import { applyEdit, inverseOf, withNewIds, type Edit } from "./edits";

export interface Edits {
  /** Includes the edits that aren't saved yet. */
  stringout: Stringout;
  isSaving: boolean;
  /** `message` is shown with an Undo button. */
  edit: (edit: Edit, message?: string) => void;
  /** `null` if there is nothing to undo. */
  undo: (() => void) | null;
  redo: (() => void) | null;
}

type Direction = "undo" | "redo";

export function useEdits(saved: Stringout): Edits {
  const client = useQueryClient();
  const [pending, setPending] = useState<readonly Edit[]>([]);
  const stringout = useMemo(() => pending.reduce(applyEdit<Stringout>, saved), [saved, pending]);
  const queue = useRef(Promise.resolve());
  const history = useRef<Record<Direction, Edit[]>>({ undo: [], redo: [] }).current;
  const closeToast = useRef<() => void>(undefined);

  /** Once the edit is saved, its inverse goes onto `stack`. */
  const send = async (edit: Edit, inverse: Edit | null, stack: Direction) => {
    try {
      const result = await sendEdit(saved.id, edit);
      cacheStringout(client, result);
      if (inverse) history[stack].push(inverse);
      if (edit.kind === "restore") {
        // IDs only increase, so the highest ones are new.
        const added = result.items
          .map(({ id }) => id)
          .sort((a, b) => a - b)
          .slice(-edit.ids.length);
        const newIds = new Map(edit.ids.map((id, index) => [id, added[index] ?? id]));
        for (const key of ["undo", "redo"] as const)
          history[key] = history[key].map((each) => withNewIds(each, newIds));
      }
    } catch (error) {
      closeToast.current?.();
      notify(error instanceof Error ? error.message : String(error), { tone: "bad" });
      void client.invalidateQueries({ queryKey: ["stringout", saved.id] });
    }
    setPending((all) => all.filter((each) => each !== edit));
  };
  const step = (direction: Direction) => {
    closeToast.current?.();
    queue.current = queue.current.then(async () => {
      const next = history[direction].pop();
      if (!next) return;
      setPending((all) => [next, ...all]);
      const latest = client.getQueryData<Stringout>(["stringout", saved.id]) ?? saved;
      await send(next, inverseOf(latest, next), direction === "undo" ? "redo" : "undo");
    });
  };
  const undo = () => step("undo");
  const redo = () => step("redo");
  const edit = (next: Edit, message?: string) => {
    const inverse = inverseOf(stringout, next);
    setPending((all) => [...all, next]);
    queue.current = queue.current.then(() => {
      history.redo = [];
      return send(next, inverse, "undo");
    });
    closeToast.current?.();
    if (message)
      closeToast.current = notifyUntil(message, { action: inverse && { name: SHELL.undo, run: undo } });
  };

  const canUndo = history.undo.length + pending.length > 0;
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      if (event.key.toLowerCase() !== "z" || !(event.ctrlKey || event.metaKey)) return;
      if (!canUndo && history.redo.length === 0) return;
      if (target.closest("input:not([type=checkbox]), textarea, dialog")) return;
      // The shell would also run the action of the latest notification.
      event.stopPropagation();
      event.preventDefault();
      if (event.shiftKey) return redo();
      // Next to the comments, the last change may be a deleted comment.
      if (!(document.querySelector(".comments") && runLatestAction())) undo();
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  });

  return {
    stringout,
    isSaving: pending.length > 0,
    edit,
    undo: canUndo ? undo : null,
    redo: history.redo.length > 0 ? redo : null,
  };
}
