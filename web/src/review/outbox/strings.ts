// Texts of comments that haven't been sent.

import { texts } from "../../i18n/language";
import { count } from "../../lib/format";

export const OUTBOX = texts("OUTBOX", {
  title: "Unsent comments",
  waiting: (number: number) =>
    `${count(number, "comment is", "comments are")} waiting in this browser to be sent.`,
  refused: (number: number) => `${count(number, "comment")} could not be sent.`,
  isWaiting: "Waiting to send",
  isRefused: "Not sent",
  withDrawing: "with drawing",
  queued: "Comment saved in this browser. It will be sent automatically.",
  openVideo: "Open video",
  discard: "Discard",
  discardLabel: (text: string) => `Discard ${text}`,
  discarded: "Comment discarded.",
  storageFailed:
    "The comment can’t be sent now, and this browser’s storage is full or blocked. Keep this page open and try again later.",
} as const);
