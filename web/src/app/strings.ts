// Texts around every page: navigation, connection, notifications, missing pages.

import { texts } from "../i18n/language";

export const SHELL = texts("SHELL", {
  skip: "Skip to content",
  home: "Reelmesh: go to library",
  main: "Main",
  pages: { library: "Library", jobs: "Jobs", nodes: "Nodes" },
  team: "Team",
  upload: "Upload",
  uploading: "Uploading",
  drop: "Drop videos to upload them, or a cut list to open it",
  tryAgain: "Try again",
  notifications: "Notifications",
  dismiss: "Dismiss",
  /** What somebody did that concerns the reader. */
  told: {
    asked: (author: string, film: string) => `${author} asks for your verdict on ${film}.`,
    mentioned: (author: string, film: string) => `${author} mentioned you on ${film}.`,
    replied: (author: string, film: string) => `${author} replied to you on ${film}.`,
    guest: (author: string, film: string) => `${author} commented on ${film}.`,
    approved: (author: string, film: string) => `${author} approved ${film}.`,
    needs_changes: (author: string, film: string) => `${author} wants changes to ${film}.`,
  },
  somebody: "Somebody",
  show: "Show",
  undo: "Undo",
  search: "Search or run a command",
  searchKey: /mac/i.test(globalThis.navigator?.platform ?? "") ? "⌘K" : "Ctrl K",
  reconnecting: "Reconnecting",
  elsewhere: (node: string) => `Using ${node}`,
  elsewhereHint: (node: string) =>
    `The node of this page is not responding, so the page uses ${node} until it is back.`,
  signIn: (node: string) => `Sign in at ${node}`,
  offline: "This computer is offline. The page may be out of date until the connection is back.",
  notResponding: "The node is not responding. The page may be out of date. Retrying every few seconds.",
  notANode: "The server at this address is not a Reelmesh node.",
  unreachable: "The node is not responding. It may be starting, stopped or unreachable.",
  rejected: (status: string) => `The node rejected the request (${status}).`,
  loading: "Loading",
  notFound: "Page not found",
  notFoundTitle: "There is no page at this address",
  notFoundHint: "Check the address for typos. The video or page may also have been deleted.",
  toLibrary: "Go to library",
  loadFailed: "Could not load this page",
  reload: "Reload",
} as const);
