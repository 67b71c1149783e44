// Texts about rules by which edit proxies are made.

import { count } from "../../lib/format";
import { texts } from "../../i18n/language";

export const PROXY_RULES = texts("PROXY_RULES", {
  title: "Edit proxies by rule",
  hint: "Whatever matches a rule gets an edit proxy as soon as it is here, without anybody asking for it.",
  name: "Name",
  nameExample: "Dailies",
  which: "Which videos",
  whichHint:
    "All that you fill in has to match. An asterisk stands for any letters: A* are all cards of camera A.",
  words: "Words of a search",
  anything: "any video",
  project: "Project",
  allProjects: "All projects",
  preset: "Edit proxy",
  when: "Rendered",
  priority: {
    low: "When nothing else is waiting",
    normal: "In turn with the videos",
    high: "Before the videos",
  },
  past: "Also for videos that are here already",
  estimate: (proxies: number, length: string, size: string) =>
    proxies === 0
      ? "No video that is here needs one."
      : `Makes ${count(proxies, "edit proxy").replace("proxys", "proxies")} now: ${length} of video, about ${size}.`,
  add: "Add rule",
  edit: "Change",
  makes: (which: string, preset: string) => `${which} → ${preset}`,
  videos: (number: number) => count(number, "video"),
  ready: (number: number) => `${number} ready`,
  waiting: (number: number) => `${number} in progress`,
  failed: (number: number) => `${number} failed`,
  off: "Off",
  turnOn: "Turn on",
  turnOnNote: "Also makes those of videos that came meanwhile.",
  turnOff: "Turn off",
  actions: (name: string) => `Actions for ${name}`,
  removeNote: "The edit proxies stay.",
  removed: (name: string) => `Rule ${name} removed.`,
  removeFailed: "Could not remove the rule.",
} as const);
