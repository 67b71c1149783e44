// Shows edits at once, sends them in order, and keeps an undo history.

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
}

export function useEdits(saved: Stringout): Edits {
  const client = useQueryClient();
  const [pending, setPending] = useState<readonly Edit[]>([]);
  const stringout = useMemo(() => pending.reduce(applyEdit<Stringout>, saved), [saved, pending]);
  const queue = useRef(Promise.resolve());
  const history = useRef<Edit[]>([]);
  const closeToast = useRef<() => void>(undefined);

  const send = async (edit: Edit, inverse: Edit | null) => {
    try {
      const result = await sendEdit(saved.id, edit);
      cacheStringout(client, result);
      if (inverse) history.current.push(inverse);
      if (edit.kind === "restore") {
        // IDs only increase, so the highest ones are new.
        const added = result.items
          .map(({ id }) => id)
          .sort((a, b) => a - b)
          .slice(-edit.ids.length);
        const newIds = new Map(edit.ids.map((id, index) => [id, added[index] ?? id]));
        history.current = history.current.map((each) => withNewIds(each, newIds));
      }
    } catch (error) {
      closeToast.current?.();
      notify(error instanceof Error ? error.message : String(error), { tone: "bad" });
      void client.invalidateQueries({ queryKey: ["stringout", saved.id] });
    }
    setPending((all) => all.filter((each) => each !== edit));
  };
  const undo = () => {
    closeToast.current?.();
    queue.current = queue.current.then(async () => {
      const inverse = history.current.pop();
      if (!inverse) return;
      setPending((all) => [inverse, ...all]);
      await send(inverse, null);
    });
  };
  const edit = (next: Edit, message?: string) => {
    const inverse = inverseOf(stringout, next);
    setPending((all) => [...all, next]);
    queue.current = queue.current.then(() => send(next, inverse));
    closeToast.current?.();
    if (message)
      closeToast.current = notifyUntil(message, { action: inverse && { name: SHELL.undo, run: undo } });
  };

  const canUndo = history.current.length + pending.length > 0;
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      if (!canUndo || event.key !== "z" || !(event.ctrlKey || event.metaKey) || event.shiftKey) return;
      if (target.closest("input:not([type=checkbox]), textarea, dialog")) return;
      // The shell would also run the action of the latest notification.
      event.stopPropagation();
      event.preventDefault();
      // Next to the comments, the last change may be a deleted comment.
      if (!(document.querySelector(".comments") && runLatestAction())) undo();
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  });

  return { stringout, isSaving: pending.length > 0, edit, undo: canUndo ? undo : null };
}
