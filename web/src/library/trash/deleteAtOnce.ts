// Deletion for editors who can't change review links. The node may refuse it, so it can't be deferred.

import { deleteVideo } from "../../api/client";
import { SHELL } from "../../app/strings";
import { gapWarning } from "../../editing/stringouts/warnOfGaps";
import { deleteClip } from "../../editing/subclips/api";
import { notify } from "../../ui/notify";
import { restoreSubclip, restoreVideo } from "./api";
import { applyToAll } from "./bulk";

const ROUTES = {
  video: { send: deleteVideo, restore: restoreVideo },
  subclip: { send: deleteClip, restore: restoreSubclip },
};

export interface Messages {
  /** The confirmation for a number of deleted items. */
  text: (count: number) => string;
  /** Shown before the reason if the node refuses an item. */
  failed: (count: number) => string;
  onUndo?: (() => void) | undefined;
}

export async function deleteAtOnce(
  kind: keyof typeof ROUTES,
  ids: readonly string[],
  { text, failed, onUndo }: Messages,
): Promise<void> {
  const { send, restore } = ROUTES[kind];
  const forEach = (some: readonly string[], action: (id: string) => Promise<unknown>) =>
    applyToAll(
      some.map((id) => ({ id, kind, project: "" })),
      "videos",
      ({ id }) => action(id),
    );
  const gaps = kind === "video" ? await gapWarning(ids).catch(() => null) : null;
  const { done, errors } = await forEach(ids, (id) => send(id));
  if (errors[0]) notify(`${failed(errors.length)} ${errors[0]}`, { tone: "bad" });
  if (done.length === 0) return;
  const undo = async () => {
    const [problem] = (await forEach(done, restore)).errors;
    if (problem) notify(problem, { tone: "bad" });
    else onUndo?.();
  };
  notify(text(done.length), { action: { name: SHELL.undo, run: () => void undo() } });
  if (gaps && errors.length === 0) notify(gaps);
}
