// Texts about the audit log.

import { texts } from "../../i18n/language";

export const ACTIVITY = texts("ACTIVITY", {
  empty: "No activity yet",
  emptyHint: "Changes made by signed-in users will appear here.",
  more: "Show older activity",
  hint: "The audit log of all changes, newest first.",
  change: "Change",
  filter: "Type of activity",
  filters: {
    all: "All activity",
    changes: "Changes",
    signIns: "Sign-ins",
  },
  noSignIns: "Sign-ins will appear here.",
  verifyLog: "Verify audit log",
  verify: "Verify",
  verifying: "Verifying…",
  checkpoint: "Earlier checkpoint (optional)",
  checkpointHint:
    "Verification finds altered and missing entries. With a checkpoint, it also detects a log that was rewritten up to that point.",
  intact: (first: number, last: number) => `The hash chain is intact from entry ${first} to entry ${last}.`,
  broken: (number: number) => `Verification failed. Problems found: ${number}`,
  saveCheckpoint: "Save this checkpoint outside the cluster, and enter it next time.",
} as const);
