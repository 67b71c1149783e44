// Texts about the copies of originals and cards.

import { texts } from "../../i18n/language";
import { count, listed } from "../../lib/format";

export const COPIES = texts("COPIES", {
  storedOn: (nodes: readonly string[]) =>
    `Stored ${nodes.length === 1 ? "only " : ""}on ${listed(nodes, "and")}.`,
  noCopy: "No reachable node has a copy.",
  copiesSoFar: (available: number, required: number) =>
    `It has ${available} of ${count(required, "required copy", "required copies")}.`,
  missingAt: (sites: readonly string[]) => `It still needs a copy at ${listed(sites, "and")}.`,
  offline: "offline",
  safeToErase: "Safe to erase",
  keepCard: "Don’t erase yet",
  cardIncomplete: "Some of its files haven’t been uploaded yet.",
  onlyCopies: (copies: number) => `Only ${count(copies, "copy", "copies")}`,
  tooFewNodes: (copies: number, configured: number) =>
    `Only ${count(copies, "copy", "copies")}: the cluster has too few nodes for the configured ${configured}.`,
  tooFewNodesHint: "Add a voter or learner, or lower the number of copies.",
  counts: {
    lost: (number: number) =>
      `${count(number, "original is", "originals are")} missing and must be uploaded again.`,
    unreachable: (number: number) =>
      `${count(number, "original is", "originals are")} stored only on offline nodes.`,
    at_risk: (number: number) => `${count(number, "original lacks", "originals lack")} a required copy.`,
  },
  countsHint: "The numbers include sidecar files and the trash, which the library doesn’t list.",
} as const);
