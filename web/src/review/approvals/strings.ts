// Texts about approvals.

import { texts } from "../../i18n/language";

export const VERDICTS = texts("VERDICTS", {
  title: "Verdicts",
  approve: "Approve",
  requestChanges: "Request changes",
  by: (name: string, decision: string, link: string | null) =>
    link === null ? `${name}: ${decision}` : `${name}, by the link “${link}”: ${decision}`,
  anonymous: "Somebody",
  name: "Your name",
} as const);

export const REVIEWERS = texts("REVIEWERS", {
  waitsFor: "Waiting for",
  ask: "Ask for a verdict",
  askThem: "Ask",
  name: "Name of the reviewer",
  remove: (name: string) => `Stop waiting for ${name}`,
  byLink: (link: string) => `By the link “${link}”`,
} as const);
