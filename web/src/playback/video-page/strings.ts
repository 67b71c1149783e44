// Texts of a video's page.

import { texts } from "../../i18n/language";
import type { RenderedAgain } from "../../api/types";
import { count, grouped } from "../../lib/format";

export const VIDEO = texts("VIDEO", {
  whoSees: "Who can see this",
  inProject: "It is in the project",
  administrators: "All administrators",
  sealed: "Administrators only if they are members",
  title: "Video",
  notFound: "Video not found",
  notFoundHint: "It may have been deleted, or the address may be wrong.",
  deletedTitle: (name: string) => `${name} was deleted`,
  deletedHint: "Somebody deleted it while you had it open.",
  trashed: (by: string | null, when: string) =>
    by ? `${by} moved it to the trash ${when}.` : `It was moved to the trash ${when}.`,
  restore: "Restore",
  loadFailed: "Could not load the video",
  loading: "Loading the video",
  remarks: "Notes",
  pending: {
    uploading: "The upload is still in progress.",
    probing: "Analysing the file.",
    rendering: "Rendering. You can play it here as soon as the first seconds are ready.",
  },
  progress: "Progress",
  renderFailed: "This video could not be rendered.",
  technicalDetails: "Technical details",
  retrying: "Retrying",
  retry: "Retry",
  notRetryable: "Retrying will not help. The original is kept unchanged.",
  download: "Download",
  original: "Original",
  hashList: "Hash list",
  hashListNote: "ASC MHL",
  more: "More actions",
  delete: "Delete",
  name: "Video name",
  rename: "Rename",
  labels: "Edit tags and bins",
  printNotes: "Print notes",
  copy: "Copy",
  copied: "Copied",
  jobs: "Jobs",
  jobCount: (number: number) => count(number, "job"),
  jobsDone: (done: number, total: number) => `${done} of ${total} done`,
  finishedJobs: (number: number) => count(number, "finished job"),
  showMore: "Show more",
} as const);

export const LINKS = texts("LINKS", {
  share: "Share",
  guests: "Share with guests",
  guestsNote: "Needs no account",
  shareLabel: (name: string) => `Share ${name} with guests`,
  frame: "Copy link to this frame",
  range: "Copy link to the marked range",
  video: "Copy link to the video",
  copy: "Copy link",
  copyLabel: (name: string) => `Copy link to ${name}`,
  copied: {
    video: "Link to the video copied.",
    frame: "Link to this frame copied.",
    range: "Link to the marked range copied.",
    clip: "Link to the subclip copied.",
    comment: "Link to the comment copied.",
  },
  notCopied: (url: string) => `The browser did not allow copying. The link is ${url}`,
  noClip: "This link leads to a subclip that was deleted.",
  noComment: "This link leads to a comment that was deleted.",
} as const);

export const WALK = texts("WALK", {
  previous: "Previous video",
  next: "Next video",
  position: (position: number, total: number) => `${grouped(position)} of ${grouped(total)}`,
} as const);

export const TABS = texts("TABS", {
  label: "Comments, subclips and information",
  comments: "Comments",
  subclips: "Subclips",
  info: "Info",
} as const);

export const RENDER_AGAIN = texts("RENDER_AGAIN", {
  missing: "Render missing files",
  missingNote: "Only files that the origin lacks",
  all: "Render again",
  allNote: "All renditions",
  started: ({ renditions, clips, proxies }: RenderedAgain) => {
    const parts = [
      renditions && "the video",
      clips > 0 && count(clips, "subclip"),
      proxies > 0 && (proxies === 1 ? "1 edit proxy" : `${proxies} edit proxies`),
    ].filter(Boolean);
    if (parts.length === 0) return "Nothing is missing: the origin has every file of this video.";
    return `Rendering again: ${parts.join(", ")}.`;
  },
} as const);

export const FACTS = texts("FACTS", {
  title: "Source file",
  resolution: "Resolution",
  rate: "Frame rate",
  duration: "Duration",
  start: "Timecode",
  reel: "Reel",
  slate: "Scene / take",
  circled: (slate: string) => `${slate} (circled)`,
  note: "Note",
  format: "Format",
  colour: "Colour",
  bits: (bits: number) => `${bits} bits`,
  added: "Added",
  audio: "Audio",
  none: "None",
  size: "Size",
  renditions: "Renditions",
  copies: "Stored on",
  site: (site: string) => `site ${site}`,
  storage: "Original",
  storageAway: "No running node can read this storage.",
  fileListed: "The file has not been read yet. Its turn comes after other videos, or when it may be read.",
  fileMissing: (since: string) => `The file has been missing since ${since}. The video still plays.`,
  fileReplaced: (since: string) => `Another file has taken its place since ${since}. The video still plays.`,
} as const);
