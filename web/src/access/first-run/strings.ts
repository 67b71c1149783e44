// Texts of the checklist of an empty installation.

import { texts } from "../../i18n/language";

export const FIRST_RUN = texts("FIRST_RUN", {
  title: "Get started",
  signIn: "Turn on sign-in",
  setUp: "Set up sign-in",
  project: "Create your first project",
  invite: "Invite your team",
  inviteHint: "Clients need no account: you can send them review links.",
} as const);
