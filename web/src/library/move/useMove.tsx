// Starts a move to another project, and asks first if it affects bins, review links, string-outs or a deletion lock.

import { useState, type ReactNode } from "react";
import { useQueryClient } from "@tanstack/react-query";
import type { Video } from "../../api/types";
import { messageOf } from "../../lib/errors";
import { dayText } from "../../lib/format";
import { notify } from "../../ui/notify";
import { MOVE } from "./strings";
import { Dialog } from "../../ui/dialogs/Dialog";
import { needsConfirmation, planMove, runMove, type MovePlan, type MyProject } from "./moveVideos";

interface Move {
  move: (videos: readonly Video[], target: MyProject, folder?: string) => Promise<void>;
  /** The caller renders this. */
  moveDialog: ReactNode;
}

export function useMove(): Move {
  const client = useQueryClient();
  const [pending, setPending] = useState<MovePlan | null>(null);
  const move: Move["move"] = async (videos, target, folder) => {
    try {
      const plan = await planMove(videos, target);
      if (folder) plan.into = { folder, items: videos };
      if (plan.videos.length === 0) notify(MOVE.alreadyThere(target.name));
      else if (needsConfirmation(plan)) setPending(plan);
      else await runMove(client, plan);
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
  };
  const close = () => setPending(null);
  const moveDialog = pending && (
    <Dialog title={MOVE.title(pending.videos.length, pending.target.name)} onClose={close}>
      {pending.videos.length > pending.batches.flatMap(({ ids }) => ids).length && <p>{MOVE.versions}</p>}
      <Affected label={MOVE.links} items={pending.links} />
      <Affected label={MOVE.bins} items={pending.bins} />
      {pending.links.length + pending.bins.length > 0 && <p className="hint">{MOVE.undoHint}</p>}
      <Affected label={MOVE.stringouts} items={pending.stringouts} />
      {pending.locked_until && <p>{MOVE.locked(dayText(pending.locked_until))}</p>}
      <div className="dialog-actions">
        <button className="button" type="button" autoFocus onClick={close}>
          {MOVE.cancel}
        </button>
        <button
          className="button button-primary"
          type="button"
          onClick={() => {
            close();
            void runMove(client, pending);
          }}
        >
          {MOVE.confirm}
        </button>
      </div>
    </Dialog>
  );
  return { move, moveDialog };
}

function Affected({ label, items }: { label: string; items: MovePlan["bins"] }) {
  if (items.length === 0) return null;
  return (
    <div>
      <p>{label}</p>
      <ul className="dialog-list" aria-label={label}>
        {items.map(({ id, name }) => (
          <li key={id}>{name}</li>
        ))}
      </ul>
    </div>
  );
}
