// Texts of a video's page.

import { texts } from "../../i18n/language";
import type { RenderedAgain } from "../../api/types";
import { count, grouped } from "../../lib/format";

export const VIDEO = texts("VIDEO", {
  whoSees: "Who has access",
  inProject: "Project:",
  administrators: "All administrators",
  sealed: "Restricted: administrators have access only if they are members",
  title: "Video",
  notFound: "Video not found",
  notFoundHint: "It may have been deleted, or the link may be incorrect.",
  deletedTitle: (name: string) => `${name} was deleted`,
  deletedHint: "The video was deleted while you had it open.",
  trashed: (by: string | null, when: string) =>
    by ? `${by} moved it to the trash ${when}.` : `It was moved to the trash ${when}.`,
  restore: "Restore",
  loadFailed: "Could not load the video",
  loading: "Loading the video",
  notices: "Notes on the original file",
  warnings: "Warnings",
  pending: {
    uploading: "The upload is still in progress.",
    probing: "Analysing the file…",
    rendering: "Rendering. You can start watching as soon as the first few seconds are ready.",
  },
  fileListed: "This file is on external storage and is waiting to be analysed.",
  progress: "Progress",
  renderFailed: "This video could not be rendered.",
  technicalDetails: "Technical details",
  retrying: "Retrying",
  retry: "Retry",
  notRetryable: "Retrying won’t help. The original file is unchanged.",
  download: "Download",
  original: "Original",
  checksums: "Checksums (MHL)",
  checksumsNote: "ASC MHL format",
  checksumsOfFirst: "First file only",
  allFiles: (number: number) => `ZIP archive with ${count(number, "file")}`,
  filesUnavailable: (names: string) => `These files can’t be read and are missing from the archive: ${names}`,
  more: "More actions",
  delete: "Delete",
  name: "Video name",
  rename: "Rename",
  labels: "Edit tags and bins",
  proxies: "Proxies",
  pull: "Pull…",
  pullHint: "Download the marked range or the whole video at full quality",
  copy: "Copy",
  copied: "Copied",
  jobs: "Jobs",
  jobCount: (number: number) => count(number, "job"),
  jobsDone: (done: number, total: number) => `${grouped(done)} of ${grouped(total)} done`,
  finishedJobs: (number: number) => count(number, "finished job"),
  showMore: "Show more",
  openAt: (node: string) => `Open on ${node} to watch during the upload`,
  noFrames: "This sequence has no frames yet. It will play as soon as the first one arrives.",
  framesZip: (number: number) => `ZIP of ${count(number, "frame")}`,
} as const);

export const LINKS = texts("LINKS", {
  share: "Share",
  guests: "Create review link",
  guestsNote: "Guests don’t need an account",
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
  notCopied: (url: string) => `Could not copy to the clipboard. The link is ${url}`,
  noClip: "The linked subclip has been deleted.",
  noComment: "The linked comment has been deleted.",
} as const);

export const NEIGHBOURS = texts("NEIGHBOURS", {
  previous: "Previous video",
  next: "Next video",
  position: (position: number, total: number) => `${grouped(position)} of ${grouped(total)}`,
} as const);

export const TABS = texts("TABS", {
  label: "Comments, subclips, transcript and info",
  comments: "Comments",
  subclips: "Subclips",
  transcript: "Transcript",
  info: "Info",
} as const);

export const RENDER_AGAIN = texts("RENDER_AGAIN", {
  missing: "Repair playback",
  missingNote: "Re-renders missing files",
  all: "Re-render",
  allNote: "Replaces the existing renditions",
  lazy: "Render all renditions",
  lazyNote: "Includes those that are now rendered when watched",
  lazyStarted: "Rendering all renditions.",
  lazyAlready: "All renditions are already rendered or queued.",
  started: ({ renditions, clips, proxies, transcript }: RenderedAgain) => {
    const parts = [
      renditions && "the video",
      clips > 0 && count(clips, "subclip"),
      proxies > 0 && count(proxies, "proxy", "proxies"),
      transcript && "the transcript",
    ].filter(Boolean);
    if (parts.length === 0) return "Nothing to repair: no files are missing.";
    return `Re-rendering ${parts.join(", ")}.`;
  },
} as const);
