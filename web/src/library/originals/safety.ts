// Pure: what lists say about the safety of an original.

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
  if (!state || state === "safe" || state === "external") return null;
  return { tone: "warn", text: O.states[state] ?? state };
}
