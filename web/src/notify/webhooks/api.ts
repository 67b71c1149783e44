// Requests for webhooks and their messages.

import { useQuery } from "@tanstack/react-query";
import { encode, request } from "../../api/client";
import type {
  EventKind,
  NewWebhook,
  Page,
  Webhook,
  WebhookChange,
  WebhookDelivery,
  WebhookSecret,
} from "../../api/types";

/** While messages wait, the lists change by themselves. */
const REFRESH_MS = 3000;

/** The events that a webhook can subscribe to. */
export const KINDS: readonly EventKind[] = [
  "video.ready",
  "video.failed",
  "comment.created",
  "comment.resolved",
  "verdict.set",
  "version.added",
  "share.opened",
];

/** The rest of the URL may be a secret. */
export const hostOf = ({ url }: Webhook) => (URL.canParse(url) ? new URL(url).host : url);

export function useWebhooks() {
  return useQuery({
    queryKey: ["webhooks"],
    queryFn: ({ signal }) => request<Page<Webhook>>("GET", "/webhooks", { signal }),
    refetchInterval: ({ state }) =>
      state.data?.items.some(({ waiting }) => waiting > 0) ? REFRESH_MS : false,
  });
}

export function createWebhook(webhook: NewWebhook) {
  return request<WebhookSecret>("POST", "/webhooks", { body: webhook });
}

export function changeWebhook(id: string, change: WebhookChange) {
  return request<Webhook>("PATCH", `/webhooks/${encode(id)}`, { body: change });
}

export function deleteWebhook(id: string, keepalive = false) {
  return request<void>("DELETE", `/webhooks/${encode(id)}`, { keepalive });
}

export function replaceWebhookSecret(id: string) {
  return request<WebhookSecret>("POST", `/webhooks/${encode(id)}/secret`);
}

export function testWebhook(id: string) {
  return request<void>("POST", `/webhooks/${encode(id)}/test`);
}

export function useDeliveries(id: string) {
  return useQuery({
    queryKey: ["webhooks", id],
    queryFn: ({ signal }) =>
      request<Page<WebhookDelivery>>("GET", `/webhooks/${encode(id)}/deliveries`, { signal }),
    refetchInterval: ({ state }) =>
      state.data?.items.some((message) => message.state === "waiting") ? REFRESH_MS : false,
  });
}

export function sendAgain(id: string, message: string) {
  return request<void>("POST", `/webhooks/${encode(id)}/deliveries/${encode(message)}`);
}
