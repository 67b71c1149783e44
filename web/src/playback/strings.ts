// Texts of the player and the timeline.

import { texts } from "../i18n/language";
import { count } from "../lib/format";

export const PLAYER = texts("PLAYER", {
  label: (title: string) => `Player: ${title}`,
  play: "Play",
  pause: "Pause",
  buffering: "Buffering",
  rendering: "Rendering this part…",
  tryAgain: "Try again",
  previousFrame: "Previous frame",
  nextFrame: "Next frame",
  frame: (frame: string, frames: string) => `frame ${frame} of ${frames}`,
  frames: (number: number) => count(number, "frame"),
  duration: "Duration",
  goTo: "Go to timecode (T)",
  goToLabel: "Timecode. Enter a timecode, or a frame offset such as +10 or -10.",
  limits: (first: string, last: string) => `Enter a timecode between ${first} and ${last}.`,
  mute: "Mute",
  unmute: "Unmute",
  volume: "Volume",
  speed: "Speed",
  quality: "Quality",
  auto: "Auto",
  shortcuts: "Keyboard shortcuts",
  shortcutsEverywhere: "Enable single-key shortcuts outside the player",
  close: "Close",
  fullscreen: "Full screen",
  exitFullscreen: "Exit full screen",
  position: "Position",
  subtitles: "Subtitles",
  off: "Off",
  track: (number: number) => `Track ${number}`,
  /** For image sequences. */
  byNumber: {
    goTo: "Go to frame (T)",
    goToLabel: "Frame. Enter a frame number, or an offset such as +10 or -10.",
    limits: (first: string, last: string) => `Enter a frame number between ${first} and ${last}.`,
  },
} as const);

/** Why the video does not play. */
export const PROBLEMS = texts("PROBLEMS", {
  noHls: "This browser can’t play HLS streams. Try another browser.",
  network: "Could not load the video. The node may be unreachable.",
  decode: "This browser could not decode the video.",
  player: "Could not load the player.",
} as const);

export const MARKS = texts("MARKS", {
  stringout: "Add to string-out",
  markIn: "Mark in",
  markOut: "Mark out",
  in: "In",
  out: "Out",
  loop: "Loop in to out",
  clear: "Clear in and out",
  hint: "Press I and O to mark in and out",
  touchHint: "Mark in and out to create a subclip",
  save: "Save subclip",
  saving: "Saving",
  name: "Name",
  render: "Render",
  saved: (name: string) => `Saved “${name}”`,
  unmarked: "Mark an in or out point first.",
  noneChosen: "Select a subclip to trim first.",
  nothingLeft: (name: string) => `Can’t trim here: ${name} would have no frames left.`,
  trimmed: (name: string) => `Trimmed “${name}”`,
} as const);

/** The audio tracks below the timeline. */
export const TRACKS = texts("TRACKS", {
  label: "Audio tracks",
  /** On the button that shows them. */
  several: (number: number) => count(number, "track"),
  none: "All muted",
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
  comment: "Add comment",
  link: "Copy link to this frame or the marked range",
  export: "Export subclips, comments or a still",
  lut: "Toggle LUT",
  tracks: "Show or hide audio tracks",
  fullscreen: "Full screen",
  shortcuts: "Show keyboard shortcuts",
} as const);
