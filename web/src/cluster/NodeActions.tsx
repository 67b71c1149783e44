// Draining and removing nodes.

import { useState } from "react";
import { useQuery, useQueryClient } from "@tanstack/react-query";
import { drainNode, fetchNode, removeNode } from "./api";
import type { Node } from "../api/types";
import { messageOf } from "../lib/errors";
import { notify } from "../ui/notify";
import { NODE_ACTIONS as A } from "./strings";
import { SHELL } from "../app/strings";
import { Dialog } from "../ui/dialogs/Dialog";
import { Icon } from "../ui/Icon";
import { quorumWithout } from "./removal";
import { LostOriginals } from "./LostOriginals";

/** The consequences of a removal change while the node is draining. */
const REMOVAL_POLL_MS = 2000;

export function NodeActions({ node, nodes }: { node: Node; nodes: readonly Node[] }) {
  const client = useQueryClient();
  const [removing, setRemoving] = useState(false);
  const refresh = () => void client.invalidateQueries({ queryKey: ["nodes"] });
  const drain = async (draining: boolean) => {
    try {
      await drainNode(node.name, draining);
      refresh();
      const text = draining ? A.drained(node.name) : A.undrained(node.name);
      notify(text, { action: { name: SHELL.undo, run: () => void drain(!draining) } });
    } catch (error) {
      notify(messageOf(error), { tone: "bad" });
    }
  };
  return (
    <div className="node-actions">
      <button
        className="button button-small"
        type="button"
        title={node.draining ? A.undrainNote : A.drainNote}
        aria-label={node.draining ? A.undrainLabel(node.name) : A.drainLabel(node.name)}
        onClick={() => void drain(!node.draining)}
      >
        {node.draining ? A.undrain : A.drain}
      </button>
      <button
        className="button button-small button-quiet"
        type="button"
        aria-label={A.removeLabel(node.name)}
        onClick={() => setRemoving(true)}
      >
        {A.remove}
      </button>
      {removing && (
        <RemoveDialog node={node} nodes={nodes} onClose={() => setRemoving(false)} onDone={refresh} />
      )}
    </div>
  );
}

interface RemoveDialogProps {
  node: Node;
  nodes: readonly Node[];
  onClose: () => void;
  onDone: () => void;
}

/** Removal cannot be undone, so the dialog explains the consequences first. */
function RemoveDialog({ node, nodes, onClose, onDone }: RemoveDialogProps) {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const detail = useQuery({
    queryKey: ["node", node.name],
    queryFn: ({ signal }) => fetchNode(node.name, signal),
    staleTime: 0,
    refetchInterval: busy ? false : REMOVAL_POLL_MS,
  });
  const sole = detail.data?.sole_originals ?? null;
  const removal = detail.data?.removal;
  const warnings = removal?.warnings ?? [];
  const mustBeLost = Boolean(sole || removal?.has_only_ca_key);
  const isOffline = node.state !== "up";
  const [isConfirmed, setConfirmed] = useState(false);
  const isLost = isOffline && isConfirmed;
  const { voters, votersUp, needed } = quorumWithout(nodes, node.name);
  const remove = async () => {
    setBusy(true);
    try {
      const before = (await fetchNode(node.name)).removal;
      await removeNode(node.name, isLost);
      if (before?.is_safe) notify(`${A.removed(node.name)} ${A.deleteFolder}`);
      else {
        const warnings = before?.warnings ?? [];
        // The data folder is no help with an outdated pool token.
        const affectsOnlyPools = warnings.length > 0 && warnings.length === before?.affected_pools.length;
        const advice = affectsOnlyPools ? A.deleteFolder : A.keepFolder;
        notify([A.removed(node.name), ...warnings, advice].join(" "), { tone: "warn" });
      }
      onDone();
      onClose();
    } catch (error) {
      setProblem(messageOf(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={A.removeTitle(node.name)} onClose={onClose}>
      <ul className="consequences">
        <li>
          <Icon name="info" />
          {A.permanent}
        </li>
        {(sole !== 0 || removal?.is_safe) && (
          <li>
            <Icon name={sole ? "alert" : "check"} />
            {sole === null
              ? A.checking
              : sole > 0
                ? (isOffline ? A.soleOffline : A.soleOriginals)(sole)
                : A.nothingDepends}
          </li>
        )}
        {warnings.map((warning) => (
          <li key={warning} className="warn">
            <Icon name="alert" />
            {warning}
          </li>
        ))}
        {node.role === "voter" && (
          <li>
            <Icon name={votersUp < needed ? "alert" : "check"} />
            {votersUp < needed ? A.noMajority(votersUp, needed) : A.voters(voters, voters - needed)}
          </li>
        )}
        {!node.draining && node.slots_busy > 0 && (
          <li>
            <Icon name="info" />
            {A.runningJobs(node.slots_busy)}
          </li>
        )}
      </ul>
      {isOffline && sole !== null && mustBeLost && (
        <LostOriginals node={node.name} total={sole} isConfirmed={isConfirmed} onConfirm={setConfirmed} />
      )}
      {problem && (
        <p className="bad" role="alert">
          {problem}
        </p>
      )}
      <div className="dialog-actions">
        <button className="button" type="button" autoFocus onClick={onClose}>
          {A.cancel}
        </button>
        <button
          className="button button-danger"
          type="button"
          disabled={busy || sole === null || (mustBeLost && !isLost)}
          onClick={() => void remove()}
        >
          {A.removeConfirm}
        </button>
      </div>
    </Dialog>
  );
}
