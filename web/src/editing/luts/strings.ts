// Texts about LUTs.

import { texts } from "../../i18n/language";

/** The look of log footage. */
export const LOOK = texts("LOOK", {
  label: "Look",
  button: (look: string) => `Look: ${look}`,
  off: "Off",
  lut: "LUT",
  none: "This video has no look yet. Choose one under Quality, Look.",
  hdr: "HDR videos and sound have no look.",
  /** Above the clips for which a look can be chosen. */
  countsFor: (look: string) => `${look} for`,
  video: "This clip",
  camera: (camera: string) => `All clips of ${camera}`,
  project: (project: string) => (project ? `Project ${project}` : "The whole project"),
  forEverybody: "Everybody sees this choice, guests too.",
  chosenFor: (what: string) => `Chosen for: ${what}.`,
  byFile: "The file names this curve.",
  byNobody: "No look has been chosen yet.",
  own: "Only you see what you choose here.",
  everybodys: "for everybody",
  originals: "Originals stay as recorded.",
  takeBack: "Take back this choice",
  cube: "Download as .cube",
  add: "Add a LUT…",
  /** When a look for more clips leaves this one as it is. */
  narrower: (what: string) => `This clip keeps its look, which was chosen for: ${what}.`,
  problems: {
    unsupported: "This browser cannot show looks, so you see the picture as it was recorded.",
    lost: "The graphics card stopped, so you see the picture as it was recorded. Reload the page to try again.",
    missing: "The LUT could not be loaded. Choose it again to try once more.",
  },
} as const);
