// Texts about the safety of originals.

import { texts } from "../../i18n/language";

export const ORIGINALS = texts("ORIGINALS", {
  states: {
    safe: "Original safe",
    at_risk: "Original at risk",
    unreachable: "Original unreachable",
    lost: "Original missing",
    unsafe: "Original not safe",
  },
  archiveStates: {
    copied: "Copy in archive",
    archived: "Archived",
    waiting: "Archiving",
    archiving: "Archiving",
    restoring: "Restoring",
    damaged: "Archive copy damaged",
  },
  filter: "Original",
  waitingToSync: "Waiting to sync",
  waitingNote: "Waiting to sync. Until then, this video is available only at this site and can’t be edited.",
  uploadAgain: "Original missing: upload the file again.",
} as const);
