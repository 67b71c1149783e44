// The status of a video and of a job in words.

import { texts } from "../i18n/language";
import type { JobState, VideoStatus } from "../api/types";

export const STATUS_WORDS: Record<VideoStatus, string> = texts("STATUS_WORDS", {
  uploading: "Uploading",
  probing: "Analysing",
  rendering: "Rendering",
  ready: "Ready",
  failed: "Failed",
  kept: "Stored",
});

export const VERDICT_WORDS = texts("VERDICT_WORDS", {
  approved: "Approved",
  needs_changes: "Needs changes",
  waiting: "Waiting for a verdict",
  waitingFor: ([first, second, ...others]: readonly (string | undefined)[]) =>
    others.length > 0
      ? `Waiting for ${first} and ${others.length + 1} others`
      : second === undefined
        ? `Waiting for ${first}`
        : `Waiting for ${first} and ${second}`,
});

export const JOB_WORDS: Record<JobState, string> = texts("JOB_WORDS", {
  waiting: "Waiting",
  running: "Running",
  done: "Done",
  failed: "Failed",
  cancelled: "Cancelled",
});
