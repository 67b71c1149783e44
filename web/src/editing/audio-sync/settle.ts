// Answers to the question whether a recording is the sound of a video, with undo.

import { confirmSound, rejectSound } from "./api";
import type { SyncedSound } from "../../api/types";
import { deleteWithUndo } from "../../lib/undoableDelete";
import { SHELL } from "../../app/strings";
import { AUDIO_SYNC as S } from "./strings";

/** The id under which an answered question is hidden. */
export const pairOf = ({ video, recording }: Pick<SyncedSound, "video" | "recording">) =>
  `${video.id}/${recording.id}`;

/** The answer is sent when its notification disappears: a rejected recording is not offered again. */
export function settle(item: SyncedSound, isRight: boolean, onUndo?: () => void) {
  const { video, recording } = item;
  const text = isRight ? S.used : S.rejected;
  deleteWithUndo({
    ids: [pairOf(item)],
    send: (_, keepalive) =>
      isRight
        ? confirmSound(video.id, recording.id, undefined, keepalive)
        : rejectSound(video.id, recording.id, keepalive),
    text: text(video.filename, recording.filename),
    undo: SHELL.undo,
    failed: S.notSaved,
    ...(onUndo && { onUndo }),
  });
}
