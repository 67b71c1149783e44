// The status of a video and of a job in words.

import { texts } from "../i18n/language";
import { count } from "../lib/format";
import type { JobState, VideoStatus } from "../api/types";

export const STATUS_WORDS: Record<VideoStatus, string> = texts("STATUS_WORDS", {
  uploading: "Uploading",
  probing: "Analysing",
  rendering: "Rendering",
  ready: "Ready",
  failed: "Failed",
  kept: "Stored",
});

export const APPROVAL_WORDS = texts("APPROVAL_WORDS", {
  approved: "Approved",
  needs_changes: "Changes requested",
  waiting: "Awaiting approval",
  waitingForGuests: "Awaiting guest approval",
  guests: "guests",
  open: "Approve or request changes",
  waitingFor: ([first, second, ...others]: readonly (string | undefined)[]) =>
    others.length > 0
      ? `Awaiting ${first} and ${count(others.length + 1, "other")}`
      : second === undefined
        ? `Awaiting ${first}`
        : `Awaiting ${first} and ${second}`,
});

export const JOB_WORDS: Record<JobState, string> = texts("JOB_WORDS", {
  waiting: "Queued",
  running: "Running",
  done: "Done",
  failed: "Failed",
  cancelled: "Cancelled",
});
