// Texts of the table of sites, and of a project's site rules.

import { texts } from "../../i18n/language";

export const SITES = texts("SITES", {
  title: "Sites",
  hint: "Each site’s traffic to other sites and to the origin. The limit applies to each direction.",
  columns: {
    site: "Site",
    state: "Link",
    roundTrip: "Round trip",
    limit: "Limit",
    traffic: "Traffic",
    toSend: "To send",
    toReceive: "To receive",
    timeLeft: "Time left",
  },
  local: "This site",
  unreachable: "Unreachable",
  since: (time: string) => `since ${time}`,
  unlimited: "Unlimited",
  sending: (rate: string) => `${rate} out`,
  receiving: (rate: string) => `${rate} in`,
  originals: (size: string) => `${size} of originals`,
  renditions: (size: string) => `${size} of renditions`,
  rules: {
    original_sites: "Keep originals at",
    excluded_sites: "Never store originals at",
    rendition_sites: "Copy renditions in advance to",
  },
  ruleHints: {
    original_sites: "Each of these sites holds a copy of every original.",
    excluded_sites:
      "These sites don’t store or render the originals. Existing copies are moved to other sites.",
    rendition_sites: "These sites can play the videos without a connection to the origin.",
  },
} as const);
