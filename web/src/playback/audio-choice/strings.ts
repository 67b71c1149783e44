// Texts about the audio tracks that a video plays.

import { texts } from "../../i18n/language";

export const AUDIO_CHOICE = texts("AUDIO_CHOICE", {
  title: "Audio playback",
  track: (number: number) => `Track ${number}`,
  channel: (track: string, number: number) => `${track}, channel ${number}`,
  default: "Play by default",
  defaultHint: "Several tracks are mixed. Select none to use the automatic choice.",
  playing: "Playing now",
  solo: "Solo channels",
  soloHint: "Each selected channel becomes an audio track of its own in the player.",
  rendering: "The earlier audio plays until the video is re-rendered.",
  stopped: "The earlier audio plays, because the render stopped. Save the tracks again to retry.",
  change: "Change audio tracks",
  note: "This applies to all viewers and review links. The video keeps playing while it is re-rendered.",
  reset: "Reset to automatic",
  save: "Save",
  cancel: "Cancel",
} as const);
