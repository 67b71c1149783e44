// Texts about approvals.

import { texts } from "../../i18n/language";

export const APPROVALS = texts("APPROVALS", {
  title: "Approvals",
  approve: "Approve",
  requestChanges: "Request changes",
  approvedBy: (name: string) => `${name} approved`,
  changesBy: (name: string) => `${name} requested changes`,
  guest: (name: string) => `${name} (guest)`,
  outdated: "Edited since",
  anonymous: "Anonymous",
  name: "Your name",
} as const);

export const REVIEWERS = texts("REVIEWERS", {
  waitsFor: "Awaiting approval from",
  reviewer: "Reviewer",
  ask: "Request approval from a reviewer",
  askThem: "Request",
  name: "Reviewer’s name",
  remove: (name: string) => `Cancel approval request for ${name}`,
  anyGuest: "Guests",
  byLink: (link: string) => `Via review link “${link}”`,
} as const);
