// Times and numbers in words, for `lib/format.ts`.

import { texts } from "./language";

export const TIME = texts("TIME", {
  justNow: "just now",
  minutesAgo: (minutes: number) => `${minutes} min ago`,
  hoursAgo: (hours: number) => `${hours} h ago`,
  yesterday: "yesterday",
  fewSeconds: "a few seconds",
  days: (days: number) => `${days} days`,
  /** Between thousands, and before decimals. */
  thousands: ",",
  decimal: ".",
  mono: "mono",
  stereo: "stereo",
  channels: (number: number) => `${number} channels`,
} as const);
