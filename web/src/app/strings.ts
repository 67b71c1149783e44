// Texts around every page: navigation, connection, notifications, missing pages.

import { texts } from "../i18n/language";

export const SHELL = texts("SHELL", {
  skip: "Skip to content",
  home: "Reelmesh: go to library",
  main: "Main",
  pages: { library: "Library", jobs: "Jobs", nodes: "Nodes" },
  team: "Settings",
  upload: "Upload",
  uploading: "Uploading",
  drop: "Drop videos to upload them, or a timeline to import it",
  tryAgain: "Try again",
  notifications: "Notifications",
  dismiss: "Dismiss",
  /** Notifications about what other users did. */
  told: {
    asked: (author: string, video: string) => `${author} requested your approval of ${video}.`,
    mentioned: (author: string, video: string) => `${author} mentioned you on ${video}.`,
    replied: (author: string, video: string) => `${author} replied to your comment on ${video}.`,
    guest: (author: string, video: string) => `${author} commented on ${video}.`,
    approved: (author: string, video: string) => `${author} approved ${video}.`,
    needs_changes: (author: string, video: string) => `${author} requested changes to ${video}.`,
  },
  someone: "Someone",
  show: "Show",
  undo: "Undo",
  search: "Search or run a command",
  searchKey: /mac/i.test(globalThis.navigator?.platform ?? "") ? "⌘K" : "Ctrl K",
  reconnecting: "Reconnecting",
  elsewhere: (node: string) => `Switched to ${node}`,
  elsewhereHint: (node: string) =>
    `The node that served this page is not responding. Using ${node} until it is back.`,
  signIn: (node: string) => `Sign in at ${node}`,
  offline: "You’re offline. This page may be out of date until you reconnect.",
  notResponding: "The node is not responding, so this page may be out of date. Retrying every few seconds.",
  notANode: "The server at this address is not a Reelmesh node.",
  unreachable: "The node is not responding. It may be starting, stopped or unreachable.",
  rejected: (status: string) => `The node rejected the request (${status}).`,
  loading: "Loading",
  notFound: "Page not found",
  notFoundTitle: "This page doesn’t exist",
  notFoundHint: "Check the URL for typos. The page may also have been deleted.",
  toLibrary: "Go to library",
  loadFailed: "Could not load this page",
  reload: "Reload",
} as const);
