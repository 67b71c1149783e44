// Texts of the inbox.

import { texts } from "../../i18n/language";
import { grouped } from "../../lib/format";

export const INBOX = texts("INBOX", {
  views: { all: "All", unread: "Unread", mentions: "Mentions" },
  unread: (number: number) => `${grouped(number)} unread`,
  markAll: "Mark all as read",
  markRead: "Mark as read",
  markUnread: "Mark as unread",
  commented: "commented",
  replied: "replied",
  mentioned: "mentioned you",
  resolved: "Resolved",
  drawing: "Drawing",
  more: "Show more",
  loadFailed: "Could not load the inbox",
  empty: { all: "No new comments", unread: "You’re all caught up", mentions: "No mentions" },
  emptyHint: "Comments, mentions and approvals from your team and guests appear here for 30 days.",
} as const);
