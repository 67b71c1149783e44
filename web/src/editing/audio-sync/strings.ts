// Texts about syncing separately recorded audio.

import { count } from "../../lib/format";
import { texts } from "../../i18n/language";

export const AUDIO_SYNC = texts("AUDIO_SYNC", {
  title: "Audio sync",
  videos: "Videos with this audio",
  camera: "Camera audio",
  useCamera: "Use camera audio",
  cameraUsed: (name: string) => `${name} is using camera audio again.`,
  use: "Use",
  syncLabel: (name: string) => `Use audio from ${name}`,
  used: (name: string, recording: string) => `${recording} synced to ${name}.`,
  others: "Other matches",
  otherTracks: (names: string) =>
    `The take’s other files are included in exported timelines, but not in playback, edit proxies or subclip files: ${names}`,
  unconfirmed: "unconfirmed",
  unused: "not used",
  foundBy: {
    timecode: "Synced by timecode",
    listening: "Synced by waveform",
    person: "Synced manually",
    name: "Matched by name",
  },
  /** After how it was found. */
  before: (time: string) => `starts ${time} before the video`,
  after: (time: string) => `starts ${time} into the video`,
  earlier: "One frame earlier",
  later: "One frame later",
  choose: "Choose a recording",
  chooseHint:
    "The recording is aligned by timecode if possible. Otherwise, it is aligned with the start of the video.",
  search: "Search recordings",
  overlaps: "timecode overlaps",
  video: "Video",
  question: "Sync this recording to the video?",
  questionHere: (recording: string) => `Sync ${recording} to this video?`,
  questionOf: (video: string) => `Sync this recording to ${video}?`,
  yes: "Yes",
  no: "No",
  rejected: (name: string, recording: string) => `${recording} won’t be synced to ${name}.`,
  notSaved: "Could not save your choice.",
  listen: "Listen",
  source: "Audio source",
  sources: { recording: "Recording", now: "Current audio", both: "Both" },
  play: "Play",
  pause: "Pause",
  position: "Position",
  loadFailed: "Could not load the recording.",
  notReady: "The video or the recording isn’t ready to play yet.",
  review: "Audio matches to review",
  reviewAll: "Review all",
  reviewHint:
    "These recordings were matched automatically. Listen to each match, then confirm or reject it. The next one plays automatically.",
  left: (number: number) => `${count(number, "match", "matches")} to review`,
  none: "Nothing to review",
  noneHint: "There are no unconfirmed audio matches.",
} as const);
