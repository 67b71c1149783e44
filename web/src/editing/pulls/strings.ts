// Texts about pulls.

import { texts } from "../../i18n/language";
import { count, grouped } from "../../lib/format";

export const PULL = texts("PULL", {
  open: "Pull…",
  hint: "Download the used frames of the originals, for grading and VFX",
  forbidden: "You can’t pull these events, because you don’t have permission to download their originals.",
  title: (name: string) => `Pull ${name}`,
  handles: "Handles",
  handlesHint: "Extra frames before and after each event.",
  handlesInvalid: "Enter the handles as a whole number of frames.",
  formatHint: "Original quality copies the frames without re-encoding them.",
  template: "File names (optional)",
  templateHint:
    "Use {event}, {name}, {source}, {reel}, {timecode}, {first}, {last} or a field such as {shot}. A slash creates a folder.",
  planning: "Planning the pull…",
  plan: "Contents of the pull",
  planned: (files: number, size: string) => `${count(files, "file")}, about ${size}`,
  wholeOriginals: "Whole originals",
  missing: "Missing events",
  event: (number: string) => `Event ${number}`,
  unreadable: "Unreadable events",
  incomplete: (number: number) => `This pull is incomplete. Missing events: ${grouped(number)}.`,
  warnings: (number: number) => count(number, "warning"),
  files: "Files",
  columns: { file: "File", frames: "Frames", format: "Format", size: "Size", status: "Status" },
  startsAt: (timecode: string) => `Starts at ${timecode}`,
  allFrames: "All",
  aboutFrames: (frames: string) => `about ${frames}`,
  wholeGops:
    "Long-GOP video is copied from keyframe to keyframe, so a file can start earlier and end later. For an exact range, choose another format.",
  states: {
    planned: "Planned",
    queued: "Queued",
    rendering: "Rendering",
    ready: "Ready",
    existing: "Already pulled",
    failed: "Failed",
  },
  showAll: (number: number) => `Show all ${grouped(number)}`,
  cliHint:
    "A ZIP download can’t resume. For a large pull, run “reelmesh pull” with the timeline file, which continues after an interruption.",
  start: "Start pull",
  starting: "Starting the pull…",
  progress: "Pull progress",
  readyOf: (ready: number, all: number) => `${grouped(ready)} of ${count(all, "file")} ready`,
  failed: (number: number) => `${grouped(number)} failed or cancelled`,
  retrying: (problem: string) => `${problem} Retrying automatically…`,
  closeHint: "The files keep rendering if you close this dialog. Start the same pull again to download them.",
  ready: (files: number, size: string) => `${count(files, "file")} ready, ${size}`,
  zipHint: "The ZIP also contains the pull list (CSV) and a checksum file (ASC MHL).",
  acceptPartial: "Download without the missing events",
  download: "Download ZIP",
  downloadPartial: "Download incomplete ZIP",
  partialName: (name: string) => `${name} (incomplete)`,
  downloading: "The download has started.",
  refused: "The node refused the download. Check the updated pull, then download it again.",
  retryFailed: "Retry failed files",
  back: "Back",
  markedRange: "This pull covers the marked range.",
  wholeVideos: "This pull has all frames. To pull fewer, mark a range in the player or import a timeline.",
  /** The texts that differ in a pull of videos. */
  videos: {
    handlesHint: "Extra frames before and after the range.",
    missing: "Missing videos",
    incomplete: (number: number) => `This pull is incomplete. Missing videos: ${grouped(number)}.`,
    acceptPartial: "Download without the missing videos",
    cliHint: "A ZIP download can’t resume after an interruption.",
  },
  /** The texts that differ in a pull of subclips. */
  subclips: {
    handlesHint: "Extra frames before and after each subclip.",
    missing: "Missing subclips",
    incomplete: (number: number) => `This pull is incomplete. Missing subclips: ${grouped(number)}.`,
    acceptPartial: "Download without the missing subclips",
    cliHint:
      "A ZIP download can’t resume. For a large pull, run “reelmesh pull --subclip ID”, which continues after an interruption.",
  },
} as const);
