// Moves videos to the trash, with undo.

import { deleteVideo } from "../../api/client";
import { loadChunk } from "../../app/chunks";
import { SHELL } from "../../app/strings";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { LIBRARY } from "../strings";

/** `name` is that of the first video. */
export function deleteVideos(ids: readonly string[], name: string, onUndo?: () => void): void {
  deleteWithUndo({
    ids,
    send: deleteVideo,
    text: LIBRARY.deleted(ids.length, name),
    undo: SHELL.undo,
    failed: LIBRARY.deleteFailed(ids.length, name),
    ...(onUndo && { onUndo }),
  });
  loadChunk(() => import("../../editing/stringouts/warnOfGaps"))
    .then(({ warnOfGaps }) => warnOfGaps(ids))
    .catch(() => undefined);
}
