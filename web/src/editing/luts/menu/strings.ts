// Texts of the LUT menu, which load with it.

import { texts } from "../../../i18n/language";

export const LUT_MENU = texts("LUT_MENU", {
  off: "Off",
  /** Headings above the scopes that a setting can apply to. */
  applyTo: (name: string) => `Apply ${name} to`,
  turnOffFor: "Turn off the LUT for",
  video: "This video",
  camera: (camera: string) => `All videos from ${camera}`,
  project: (project: string) => (project ? `All videos in project ${project}` : "All videos in this project"),
  sharedHint: "This changes how the video looks for all users and guests.",
  appliesTo: (scope: string) => `Applies to: ${scope}.`,
  detected: "Detected from metadata.",
  notSet: "No LUT is set.",
  own: "Your choice here applies only to you.",
  teamDefault: "default for everyone",
  originals: "Originals are not modified.",
  reset: "Reset",
  cube: "Download as .cube",
  add: "Upload LUT…",
  /** Shown when a wider setting does not affect this video. */
  narrower: (scope: string) => `This video keeps its LUT, because a more specific setting applies: ${scope}.`,
  problems: {
    unsupported: "This browser can’t apply LUTs, so the video is shown as recorded.",
    lost: "The GPU stopped responding, so the video is shown as recorded. Reload the page to try again.",
    missing: "The LUT could not be loaded. Select it again to retry.",
  },
  grade: "The LUT switch also hides the grade. Choosing Off here keeps it.",
} as const);
