// Pure: the looks that a video can have, and the one with which it is shown.

import type { ChosenLook, Video } from "../../api/types";
import { withGrade } from "./graded";

/** The log curves that can be shown, by the names that the API has for them. */
export const CURVES = {
  "s-log2": "S-Log2",
  "s-log3": "S-Log3",
  "s-log3-cine": "S-Log3 (S-Gamut3.Cine)",
  logc3: "ARRI LogC3",
  logc4: "ARRI LogC4",
  "v-log": "V-Log",
  "apple-log": "Apple Log",
  "canon-log": "Canon Log",
  "canon-log2": "Canon Log 2",
  "canon-log3": "Canon Log 3",
  "f-log": "F-Log",
  "f-log2": "F-Log2",
  "n-log": "N-Log",
  "d-log": "D-Log",
} as const;

export type Curve = keyof typeof CURVES;

/** The plain picture, where a look is chosen. */
export const OFF = "off";

export const isCurve = (name: unknown): name is Curve =>
  typeof name === "string" && Object.hasOwn(CURVES, name);

export const isHash = (name: unknown): name is string => /^[0-9a-f]{64}$/.test(String(name));

/** Whether it changes the image: a curve, the hash of a LUT, or a look with a grade. A newer node may know others. */
export const isLook = (name: unknown): name is string =>
  isCurve(name) || isHash(name) || /~/.test(String(name));

/** What decides about the look of a video. */
export interface Footage extends Pick<Video, "id" | "project" | "camera" | "source_colour"> {
  /** What everybody sees. */
  look: ChosenLook | null;
  /** The curve that the file names. */
  log: string | null;
}

/** `null` for what has no look: HDR, of which nodes make SDR, and sound. */
export function footageOf(video: Video): Footage | null {
  const { id, project, camera, look, log, hdr, video_codec, source_colour = null } = video;
  return hdr || video_codec === "none" ? null : { id, project, camera, look, log, source_colour };
}

export interface Shown {
  /** `null` if there is nothing to switch on. */
  look: string | null;
  isOn: boolean;
}

/** With which look a video is shown at first. `own` counts instead of what everybody sees. */
export function shownWith(
  { look, log, source_colour }: Pick<Footage, "look" | "log" | "source_colour">,
  own: string | null,
): Shown {
  const wanted = own ?? look?.look;
  const shown = withGrade(isLook(wanted) ? wanted : OFF, look?.grade, source_colour);
  if (shown !== OFF) return { look: shown, isOn: true };
  // "Off": the switch still has a look to show.
  const other = [look?.look, log].find(isLook);
  return { look: other ? withGrade(other, null, source_colour) : null, isOn: false };
}
