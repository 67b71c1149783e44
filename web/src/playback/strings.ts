// Texts of the player and the timeline.

import { texts } from "../i18n/language";
import { count } from "../lib/format";

export const PLAYER = texts("PLAYER", {
  label: (title: string) => `Player: ${title}`,
  play: "Play",
  pause: "Pause",
  buffering: "Buffering",
  tryAgain: "Try again",
  previousFrame: "Previous frame",
  nextFrame: "Next frame",
  frame: (frame: string, frames: string) => `frame ${frame} of ${frames}`,
  frames: (number: number) => count(number, "frame"),
  goTo: "Go to timecode (T)",
  goToLabel: "Timecode; + or - moves by frames, and digits fill in from the right",
  limits: (first: string, last: string) => `Type a position from ${first} to ${last}.`,
  mute: "Mute",
  unmute: "Unmute",
  volume: "Volume",
  speed: "Speed",
  quality: "Quality",
  auto: "Auto",
  shortcuts: "Keyboard shortcuts",
  shortcutsEverywhere: "Use single-letter shortcuts anywhere on the page",
  close: "Close",
  fullscreen: "Full screen",
  exitFullscreen: "Exit full screen",
  position: "Position",
  subtitles: "Subtitles",
  off: "Off",
  track: (number: number) => `Track ${number}`,
} as const);

/** Why the video does not play. */
export const PROBLEMS = texts("PROBLEMS", {
  noHls: "This browser cannot play HLS.",
  network: "Could not load the video. The node may be unreachable.",
  decode: "This browser could not decode the video.",
  player: "Could not load the player.",
} as const);

export const MARKS = texts("MARKS", {
  markIn: "Mark in",
  markOut: "Mark out",
  outNote: "Shows the first frame after the range, as an EDL does",
  loop: "Loop in to out",
  clear: "Clear in and out",
  markerAdded: "Comment added.",
  hint: "Mark in with I and out with O",
  save: "Save subclip",
  saving: "Saving",
  name: "Name",
  mode: "Cut",
  modes: {
    smart: "Frame-accurate, re-encodes only the cut",
    instant: "Instant, may start a little early",
    encode: "Encode, plays everywhere",
  },
  render: "Create file",
  saved: (name: string) => `${name} saved.`,
  unmarked: "Mark an in or out point first, with I or O.",
  noneChosen: "Select the subclip to trim first.",
  nothingLeft: (name: string) => `Nothing of ${name} would be left.`,
  trimmed: (name: string) => `${name} trimmed.`,
} as const);

/** The audio tracks below the timeline. */
export const TRACKS = texts("TRACKS", {
  label: "Audio tracks",
  /** On the button that shows them. */
  several: (number: number) => count(number, "track"),
  none: "Silent",
  solo: (name: string) => `Solo ${name}`,
  mute: (name: string) => `Mute ${name}`,
  /** On the buttons, as in edit software. */
  soloSign: "S",
  muteSign: "M",
} as const);

export const TIMELINE = texts("TIMELINE", {
  zoomIn: "Zoom in",
  zoomOut: "Zoom out",
} as const);

/** The player's commands in the palette. */
export const COMMAND_NAMES = texts("COMMAND_NAMES", {
  in: "Mark in",
  out: "Mark out",
  save: "Save marked range as subclip",
  loop: "Loop in to out",
  clear: "Clear in and out",
  timecode: "Go to timecode",
  marker: "Add comment",
  link: "Copy link to this frame or the marked range",
  export: "Export subclips and comments",
  look: "Switch the look on or off",
  tracks: "Show or hide audio tracks",
  fullscreen: "Full screen",
  shortcuts: "Show keyboard shortcuts",
} as const);
