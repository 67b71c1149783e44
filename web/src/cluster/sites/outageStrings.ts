// Texts of the banner during an outage.

import { texts } from "../../i18n/language";
import { count, listed } from "../../lib/format";

export const OUTAGE = texts("OUTAGE", {
  noConnection: (sites: readonly string[], since: string | null) =>
    `No connection to ${listed(sites, "or") || "the rest of the cluster"}${since ? ` since ${since}` : ""}.`,
  keepWorking: "You can keep working.",
  uploadAndWatch: "You can upload and watch.",
  watchOnly: "You can watch, but not upload.",
  waiting: (number: number) => `${count(number, "upload is", "uploads are")} waiting to sync.`,
  accessEnds: (time: string) => `Access ends at ${time} unless the connection returns.`,
  accessEnded: (time: string) =>
    `Access ended at ${time}, because this node can’t check whether accounts and permissions have changed. It resumes when the connection is back.`,
} as const);
