// Sends comments and replies, and queues those that the cluster can't accept now.
//
// Tabs need no lock. Each sends a video's messages one at a time, oldest first, and the idempotency key makes a second
// tab's request for the same message harmless.

import type { QueryClient } from "@tanstack/react-query";
import { fetchMe } from "../../access/api";
import { ApiError, encode, newIdempotencyKey, request } from "../../api/client";
import { changeMarkers, withPosted } from "../../api/events";
import type { ClusterConnection, Marker, Me } from "../../api/types";
import { notify } from "../../ui/notify";
import { discard, readOutbox, setRefusal, store, type Message, type Queued } from "./store";
import { OUTBOX } from "./strings";

/** No response, or the cluster can't save changes now. */
const OUTAGE_STATUSES = [0, 502, 503, 504];
/** A queued message also waits for a new sign-in and for the end of throttling. */
const RETRIED_STATUSES = [...OUTAGE_STATUSES, 401, 408, 429];
/** A connection can die without an error. */
const TIMEOUT_MS = 30_000;

/** A timeout counts as no response. */
const statusOf = (error: unknown) => (error instanceof ApiError ? error.status : 0);
const userOf = (me: Me) => me.person?.id ?? null;

function waitingOf(user: string | null): Queued[] {
  return readOutbox().filter((item) => item.user === user && item.refusal === null);
}

async function post(client: QueryClient, { video, thread, body }: Message, key: string): Promise<Marker> {
  const path = thread === null ? `/videos/${encode(video)}/markers` : `/markers/${encode(thread)}/comments`;
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const marker = await request<Marker>("POST", path, { body, signal, idempotencyKey: key });
  changeMarkers(client, video, (all) => withPosted(all, marker));
  return marker;
}

/** Returns the saved thread, or `null` if the message was queued. Throws if it was refused or can't be stored. */
export async function submit(client: QueryClient, message: Message): Promise<Marker | null> {
  const key = newIdempotencyKey();
  const me = client.getQueryData<Me>(["me"]);
  // A queued message needs a known author.
  if (!me) return post(client, message, key);
  const user = userOf(me);
  const isDisconnected = client.getQueryData<ClusterConnection>(["connection"])?.connected === false;
  if (!isDisconnected && !waitingOf(user).some(({ video }) => video === message.video)) {
    try {
      return await post(client, message, key);
    } catch (error) {
      if (!OUTAGE_STATUSES.includes(statusOf(error))) throw error;
    }
  }
  const order = (readOutbox().at(-1)?.order ?? 0) + 1;
  if (!store({ ...message, key, user, order, refusal: null })) throw new Error(OUTBOX.storageFailed);
  return null;
}

/** Sends the waiting messages of `user`, until none is left or the cluster is unavailable. */
export async function flush(client: QueryClient, user: string | null): Promise<void> {
  /** Videos that are waiting to sync. They don't hold up the messages for other videos. */
  const skipped = new Set<string>();
  const next = () => waitingOf(user).find(({ video }) => !skipped.has(video));
  while (next()) {
    // Another tab may have signed in as a different user, whose cookie this tab now sends.
    const me = await fetchMe(AbortSignal.timeout(TIMEOUT_MS)).catch(() => null);
    if (!me) return;
    if (userOf(me) !== user) return void client.setQueryData(["me"], me);
    const item = next();
    if (!item) return;
    try {
      await post(client, item, item.key);
      discard(item.key);
    } catch (error) {
      if (!(error instanceof ApiError)) return;
      if (error.code === "disconnected") skipped.add(item.video);
      // An earlier attempt succeeded, and its idempotency key has expired since.
      else if (error.code === "exists") discard(item.key);
      else if (RETRIED_STATUSES.includes(error.status) || !setRefusal(item.key, error.message)) return;
      else notify(`${OUTBOX.refused(1)} ${error.message}`, { tone: "bad" });
    }
  }
}
