// Pure: what lists and uploads say about the safety of an original.

import type { Video } from "../../api/types";
import { ORIGINALS as O } from "./strings";

export interface SafetyMark {
  tone: "idle" | "warn" | "bad";
  text: string;
}

/** The most urgent fact about the original; `null` if it is safe and synced. */
export function safetyMark({ original, waiting_to_sync }: Video): SafetyMark | null {
  const state = original?.state;
  if (state === "lost") return { tone: "bad", text: O.states.lost };
  if (state === "unreachable") return { tone: "warn", text: O.states.unreachable };
  if (waiting_to_sync) return { tone: "idle", text: O.waitingToSync };
  return state === "at_risk" ? { tone: "warn", text: O.states.at_risk } : null;
}

/** What is guaranteed for an uploaded file. Only copies on reachable nodes count. */
export function guarantee({ original, copies, waiting_to_sync }: Video): string {
  if (!original || original.state === "external") return "";
  const { state, available_copies: available, required_copies: required, missing_sites } = original;
  if (state === "lost") return O.uploadAgain;
  const nodes = copies.filter(({ is_offline }) => !is_offline).map(({ node }) => node);
  const sentences = [
    nodes.length === 0 ? O.noCopy : O.storedOn(nodes),
    available < required && O.copiesSoFar(available, required),
    missing_sites.length > 0 && O.missingAt(missing_sites),
    waiting_to_sync && `${O.waitingToSync}.`,
  ];
  return sentences.filter(Boolean).join(" ");
}
