// Texts about proxy rules.

import { count, grouped } from "../../lib/format";
import { texts } from "../../i18n/language";

export const PROXY_RULES = texts("PROXY_RULES", {
  title: "Proxy rules",
  hint: "A rule automatically creates a proxy for each new video that matches it.",
  name: "Name",
  nameExample: "Dailies",
  which: "Conditions",
  whichHint:
    "A video must match every field that you fill in. Use * as a wildcard: A* matches all cards from camera A.",
  words: "Search terms",
  anything: "All videos",
  project: "Project",
  allProjects: "All projects",
  preset: "Preset",
  when: "Priority",
  priority: { low: "Low priority", normal: "Normal priority", high: "High priority" },
  past: "Also apply to existing videos",
  estimate: (proxies: number, length: string, size: string) =>
    proxies === 0
      ? "No existing videos need a proxy."
      : `Will create ${count(proxies, "proxy", "proxies")} now (${length} of video, about ${size}).`,
  add: "Add rule",
  edit: "Edit",
  editTitle: (name: string) => `Edit ${name}`,
  none: "No proxy rules yet.",
  videos: (number: number) => count(number, "video"),
  ready: (number: number) => `${grouped(number)} ready`,
  waiting: (number: number) => `${grouped(number)} in progress`,
  failed: (number: number) => `${grouped(number)} failed`,
  off: "Disabled",
  turnOn: "Enable",
  turnOnNote: "Also applies the rule to videos added while it was disabled.",
  turnOff: "Disable",
  actions: (name: string) => `Actions for ${name}`,
  removeNote: "Existing proxies are kept.",
  removed: (name: string) => `Rule ${name} deleted.`,
  removeFailed: "Could not delete the rule.",
} as const);
