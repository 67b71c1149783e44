// Texts of the player, the timeline and the list of subclips.

import { texts } from "../i18n/language";
import { bytes, count } from "../lib/format";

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

export const TIMELINE = texts("TIMELINE", {
  zoomIn: "Zoom in",
  zoomOut: "Zoom out",
} as const);

export const CLIPS = texts("CLIPS", {
  title: "Subclips",
  none: "No subclips yet. Mark in with I and out with O, then press Enter to name and save.",
  export: "Export",
  exportLabel: "Export subclips and comments",
  exportNone: "Nothing to export yet. Save a subclip or add a comment first.",
  move: (name: string) => `Move ${name}: drag it, or press Alt and an arrow key`,
  moved: (name: string, place: number, total: number) => `${name} is now ${place} of ${total}.`,
  orderFailed: "Could not save the order.",
  sortByTime: "Sort by time",
  sorted: "Subclips sorted by in point.",
  play: (name: string) => `Play ${name}`,
  render: "Create file",
  renderLabel: (name: string) => `Create file from ${name}`,
  download: "Download",
  downloadLabel: (name: string, size: number | null) =>
    size === null ? `Download ${name}` : `Download ${name}, ${bytes(size)}`,
  rename: (name: string) => `Rename ${name}`,
  delete: (name: string) => `Delete ${name}`,
  deleted: (name: string) => `${name} deleted.`,
  deleteFailed: "Could not delete.",
  nameLabel: "New name",
  frame: (frame: number) => `frame ${frame}`,
  states: {
    virtual: "No file",
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    failed: "Failed",
  },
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
