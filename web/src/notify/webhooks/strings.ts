// Texts about webhooks.

import { texts } from "../../i18n/language";
import { count, grouped } from "../../lib/format";

export const WEBHOOKS = texts("WEBHOOKS", {
  hint: "Webhooks notify other services of events by sending a signed HTTP request to a URL.",
  add: "Add webhook",
  url: "Payload URL",
  project: "Project",
  allProjects: "All projects",
  slack: "Format for Slack",
  kinds: "Events",
  kind: {
    "video.ready": "Video ready",
    "video.failed": "Video failed",
    "comment.created": "Comment added",
    "comment.resolved": "Comment resolved",
    "verdict.set": "Approved or changes requested",
    "version.added": "Version added",
    "share.opened": "Review link opened",
    "webhook.test": "Test",
  },
  secret: (host: string) => `Signing secret for ${host}`,
  secretHint: "Use this secret to verify signatures. Copy it now, because it won’t be shown again.",
  newSecret: "Rotate secret",
  newSecretNote: "The old secret stays valid for 24 hours.",
  test: "Send test event",
  turnOn: "Enable",
  turnOff: "Disable",
  turnOffNote: "Queued deliveries are dropped.",
  actions: (host: string) => `Actions for ${host}`,
  off: {
    by_hand: "Disabled",
    gone: "Disabled because the receiver responded with 410 Gone",
    failing: "Disabled after three days of failed deliveries",
    restored: "Disabled because the cluster was restored from a backup",
  },
  failing: (since: string) => `Deliveries have been failing since ${since} and are being retried.`,
  waiting: (number: number) => `${count(number, "delivery", "deliveries")} queued`,
  dropped: (number: number) => `${grouped(number)} dropped`,
  removed: (host: string) => `Webhook for ${host} deleted.`,
  removeFailed: "Could not delete the webhook.",
  deliveries: "Recent deliveries",
  noDeliveries: "No deliveries yet",
  state: { waiting: "Queued", sent: "Delivered", dropped: "Dropped" },
  again: "Resend",
  againLabel: (name: string) => `Resend: ${name}`,
} as const);
