// Pure: the status of a node or a pool worker.

import type { Node } from "../api/types";
import type { IconName } from "../ui/Icon";
import type { Tone } from "../ui/StateChip";
import { NODES } from "./strings";

/** Workers come and go, so an offline worker is not a problem. */
export const isOfflineWorker = ({ role, state }: Node) => role === "worker" && state !== "up";

export function statusOf(node: Node): { tone: Tone; icon: IconName; text: string } {
  if (isOfflineWorker(node)) return { tone: "idle", icon: "minus", text: NODES.offline };
  if (node.state !== "up") return { tone: "bad", icon: "alert", text: NODES.offline };
  if (node.publish_problem) return { tone: "warn", icon: "alert", text: NODES.cannotPublish };
  const pause = node.hold ?? node.resting;
  if (pause) return { tone: "idle", icon: "pause", text: NODES.pauses[pause] ?? pause };
  return { tone: "good", icon: "check", text: NODES.up };
}

/** A disk without its reserve, which the node never fills. */
export function usableSpace(totalBytes: number, freeBytes: number, reserveBytes: number | null) {
  const usable = (size: number) => Math.max(0, size - (reserveBytes ?? 0));
  const [total, free] = [usable(totalBytes), usable(freeBytes)];
  return { total, free, usedPermille: total === 0 ? 1000 : Math.floor(((total - free) * 1000) / total) };
}
