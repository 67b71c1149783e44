// Times and numbers in words, for `lib/format.ts`.

import { texts } from "./language";
import { numbersFor } from "./numbers";

const { count } = numbersFor("en");

export const TIME = texts("TIME", {
  justNow: "just now",
  minutesAgo: (minutes: number) => `${minutes} min ago`,
  hoursAgo: (hours: number) => `${hours} hr ago`,
  yesterday: "yesterday",
  fewSeconds: "a few seconds",
  days: (days: number) => count(days, "day"),
  /** Selects the rules for plurals and digit grouping. */
  locale: "en",
  decimal: ".",
  mono: "mono",
  stereo: "stereo",
  channels: (number: number) => count(number, "channel"),
} as const);
