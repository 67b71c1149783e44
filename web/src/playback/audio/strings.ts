// Texts of the list of audio tracks, which is loaded on demand.

import { texts } from "../../i18n/language";

export const TRACK_LIST = texts("TRACK_LIST", {
  solo: (name: string) => `Solo ${name}`,
  mute: (name: string) => `Mute ${name}`,
  /** On the buttons, as in an NLE. */
  soloSign: "S",
  muteSign: "M",
  left: "Left only",
  right: "Right only",
} as const);
