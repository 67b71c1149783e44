// Moves videos to the trash, with undo.

import type { Permissions } from "../../access/permissions";
import { deleteVideo } from "../../api/client";
import { loadChunk } from "../../app/chunks";
import { LIBRARY } from "../strings";
import { moveToTrash } from "./moveToTrash";

/** `name` is that of the first video. */
export function deleteVideos(ids: readonly string[], name: string, can: Permissions, onUndo?: () => void) {
  const text = (count: number) => LIBRARY.deleted(count, name);
  const failed = (count: number) => LIBRARY.deleteFailed(count, name);
  if (!moveToTrash("video", ids, { can, send: deleteVideo, text, failed, onUndo })) return;
  loadChunk(() => import("../../editing/stringouts/warnOfGaps"))
    .then(({ warnOfGaps }) => warnOfGaps(ids))
    .catch(() => undefined);
}
