// Moves videos or subclips to the trash, with undo.

import type { Permissions } from "../../access/permissions";
import { loadChunk } from "../../app/chunks";
import { SHELL } from "../../app/strings";
import { deleteWithUndo } from "../../lib/undoableDelete";
import type { Messages } from "./deleteAtOnce";

interface Options extends Messages {
  can: Permissions;
  send: (id: string, keepalive: boolean) => Promise<unknown>;
}

/** Returns whether the deletion is deferred until the notification disappears. */
export function moveToTrash(kind: "video" | "subclip", ids: readonly string[], options: Options): boolean {
  const { can, send, text, failed, onUndo } = options;
  const isDeferred = can.share && can.originals;
  if (isDeferred)
    deleteWithUndo({
      ids,
      send,
      text: text(ids.length),
      undo: SHELL.undo,
      failed: failed(ids.length),
      onUndo,
      usesTrash: true,
    });
  else void loadChunk(() => import("./deleteAtOnce")).then((it) => it.deleteAtOnce(kind, ids, options));
  return isDeferred;
}
